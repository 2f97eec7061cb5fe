#include "results/highlighter.h"

#include <algorithm>
#include <cstddef>
#include <span>

#include "schema/search_limits.h"
#include "schema/terms.h"
#include "text/stemmer.h"
#include "text/words.h"

namespace kindred::search {

Highlighter::Highlighter(const IndexDefinition& index, ArgumentReader& in) : index_(index) {
  std::span<const std::string_view> names;
  if (in.Skip("FIELDS")) names = in.List("FIELDS");
  if (in.Skip("TAGS")) {
    open_ = in.Text("TAGS");
    close_ = in.Text("TAGS");
  }
  CheckLimit(names.size(), kFieldsMax, "fields");
  for (const std::string_view name : names) {
    if (!index.FindField(name)) FailAbout("Property `{}` is not in schema", name);
  }
  for (const Field& field : index.fields) {
    const bool is_named = names.empty() || std::ranges::count(names, field.name) > 0;
    if (is_named && field.type == FieldType::kText && !field.no_index) fields_.push_back(&field);
  }
}

const Field* Highlighter::Find(std::string_view identifier) const {
  const auto field = std::ranges::find(fields_, identifier, &Field::identifier);
  return field == fields_.end() ? nullptr : *field;
}

std::string Highlighter::Mark(const Field& field, std::string_view text,
                              const Terms& matched) const {
  std::string marked;
  while (!text.empty()) {
    const std::string_view part = text.substr(0, std::max<size_t>(WordLength(text), 1));
    bool is_match = false;
    ForEachWord(part, [&](const std::string& word) {
      is_match = matched.contains(WordTerm(word)) ||
                 (!field.no_stem && !index_.IsStopWord(word) &&
                  matched.contains(StemTerm(Stem(index_.language, word))));
    });
    if (is_match) marked += open_;
    marked += part;
    if (is_match) marked += close_;
    CheckLimit(marked.size(), kResultBytesMax, "bytes of results");
    text.remove_prefix(part.size());
  }
  return marked;
}

}  // namespace kindred::search
