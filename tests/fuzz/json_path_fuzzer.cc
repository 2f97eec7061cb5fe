// Any bytes as a path. It is refused, or it selects values of a document; erasing those leaves one
// that can be written as text. The same bytes are also tried as a regular expression.

#include <cstddef>
#include <cstdint>
#include <cstdlib>
#include <string>
#include <string_view>

#include "base/check.h"
#include "base/splices.h"
#include "json/json_edits.h"
#include "json/json_text.h"
#include "json/regex_matcher.h"

namespace kindred {
namespace {

// {"a":<less deep>,"b":[1,2.5,"text",null,<less deep>]}
void AppendDocument(int depth, std::string* bytes) {
  JsonEncoder out(bytes);
  if (depth == 0) return out.Bool(true);
  const size_t object = out.Open(JsonType::kObject);
  out.Name("a");
  AppendDocument(depth - 1, bytes);
  out.Name("b");
  const size_t array = out.Open(JsonType::kArray);
  out.Integer(1);
  out.Float(2.5);
  out.String("text");
  out.Null();
  AppendDocument(depth - 1, bytes);
  out.Close(array, 5);
  out.Close(object, 2);
}

void TryPath(std::string_view text) {
  std::string document;
  AppendDocument(2, &document);
  JsonWork work(nullptr);
  JsonLookup lookup(work);
  JsonMatches matches;
  try {
    matches = SearchPath(JsonValue(document), JsonPath::Parse(text).steps, lookup);
  } catch (const CommandError&) {
    return;
  }
  JsonWork more_work(nullptr);
  JsonEdits edits(JsonValue(document), more_work);
  for (const JsonMatch& match : matches) {
    if (match.parent != nullptr) edits.Erase(match);
  }
  const JsonEdits::Result result = edits.Finish();
  if (result.is_whole) document = result.bytes;
  CHECK(result.is_whole || ApplySplices(result.bytes, &document));
  CHECK(JsonValue(document).bytes().size() == document.size());
  CHECK(!JsonText(JsonValue(document)).empty());
}

// What an automaton has learned from one text does not change its answer for another.
void TryPattern(std::string_view pattern) {
  constexpr std::string_view kText = "Grüße, 世界\r\n42 a_b";
  JsonWork work(nullptr);
  RegexMatcher used;
  try {
    used.Matches("a text in 世界\n", pattern, work);
    CHECK(used.Matches(kText, pattern, work) == RegexMatcher().Matches(kText, pattern, work));
  } catch (const CommandError&) {
    return;
  }
}

}  // namespace

// In the place of tree/node.cc, which would bring the trees along.
void FailAsDamaged() { std::abort(); }

}  // namespace kindred

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  kindred::TryPath({reinterpret_cast<const char*>(data), size});
  kindred::TryPattern({reinterpret_cast<const char*>(data), size});
  return 0;
}
