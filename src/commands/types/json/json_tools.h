// What the handlers of JSON commands share: their rows, errors and replies. Pure functions.
#ifndef KINDRED_JSON_JSON_TOOLS_H_
#define KINDRED_JSON_JSON_TOOLS_H_

#include <cstddef>
#include <cstdint>
#include <string_view>

#include "absl/functional/function_ref.h"
#include "json/json_document.h"
#include "json/json_text.h"

namespace kindred {

inline constexpr std::string_view kNoJsonPath = "ERR Path does not exist";
inline constexpr std::string_view kNoJsonArray = "ERR Path does not exist or not an array";
inline constexpr std::string_view kNoJsonObject = "ERR Path does not exist or not an object";
inline constexpr std::string_view kFormatNeedsResp3 =
    "ERR FORMAT argument is not supported on RESP2";
inline constexpr std::string_view kNotJsonString =
    "WRONGTYPE wrong type of path value - expected string";
inline constexpr std::string_view kNotJsonArray =
    "WRONGTYPE wrong type of path value - expected array";
inline constexpr std::string_view kNotJsonObject =
    "WRONGTYPE wrong type of path value - expected object";

// These two complete a row. By default it has one key, its first argument.
constexpr CommandRow JsonReadRow(CommandRow row) {
  row.flags |= kFlagReadonly | kFlagCollection;
  row.acl = kAclJson;
  if (row.keys.first == 0) row.keys = kFirstKey;
  row.key_use = kKeyReadOnly | kKeyAccess;
  row.kind = row.keys.last < 0 ? RowKind::kManyKeys : RowKind::kRead;
  row.since = "8.0.0";
  row.group = "json";
  if (row.complexity.empty()) row.complexity = "O(N) for N values that the path passes or selects";
  return row;
}
constexpr CommandRow JsonWriteRow(CommandRow row) {
  row.complexity = "O(N) for a document of N bytes, which is copied in memory";
  row = JsonReadRow(row);
  row.flags = (row.flags & ~kFlagReadonly) | kFlagWrite;
  row.key_use = kKeyReadWrite | kKeyAccess | kKeyUpdate;
  if (row.kind == RowKind::kRead) row.kind = RowKind::kWrite;
  return row;
}

// The argument at `index`; the legacy root if there is none.
JsonPath PathArgument(Args args, size_t index);

// A command on the first key.
struct JsonCommand {
  explicit JsonCommand(CommandKeys& keys);

  JsonWork work;
  JsonDocument document;
};

using JsonTest = bool (JsonValue::*)() const;
using JsonReply = absl::FunctionRef<void(const JsonMatch&)>;

// An array with the reply of `reply_to` for each match that `fits`, and nil for the others.
void ReplyToEach(const JsonMatches& matches, JsonTest fits, ReplyWriter& reply, JsonReply reply_to);
// The same for a write. With a legacy path it keeps only the last reply, and fails with `error` if
// no match fits.
void ChangeEach(JsonDocument& document, const JsonPath& path, JsonTest fits, std::string_view error,
                ReplyWriter& reply, JsonReply change);

// FORMAT, of JSON.GET and JSON.ARRPOP: as text; numbers, booleans and null as RESP3's own types;
// all as those.
enum class JsonFormat : uint8_t { kText, kExpandScalars, kExpand };
// `text` is the command's word for kText.
JsonFormat FormatArgument(std::string_view word, std::string_view text);
void ReplyJsonValue(const JsonValue& value, JsonFormat format, const JsonStyle& style,
                    ReplyWriter& reply);
// An integer of 64 bits as one, and any other number as a double.
void ReplyJsonNumber(const JsonValue& number, ReplyWriter& reply);

// Keeps the size of one command's reply below kJsonTextBytesMax.
class JsonReplyLimit {
 public:
  JsonReplyLimit(ReplyWriter& reply, JsonWork& work)
      : out_(*reply.out()), begin_(out_.size()), work_(work) {}

  // Before `value` is written.
  void Add(const JsonValue& value) const {
    CheckJsonTextBytes(out_.size() - begin_);
    work_.ConvertBytes(value.bytes().size());
  }

 private:
  const std::string& out_;
  const size_t begin_;
  JsonWork& work_;
};

}  // namespace kindred

#endif  // KINDRED_JSON_JSON_TOOLS_H_
