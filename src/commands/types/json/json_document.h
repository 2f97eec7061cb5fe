// The JSON document of a key while a command works on it. It is one value, however large. A change
// of a part is sent and logged as splices.
//
// A value on the stack of one thread.
#ifndef KINDRED_JSON_JSON_DOCUMENT_H_
#define KINDRED_JSON_JSON_DOCUMENT_H_

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

#include "collection/command_keys.h"
#include "json/json_edits.h"

namespace kindred {

class JsonDocument {
 public:
  // Both outlive it. Fails with WRONGTYPE if the key is of another kind.
  JsonDocument(CommandKey& key, JsonWork& work);
  JsonDocument(const JsonDocument&) = delete;

  bool exists() const { return !bytes_.empty(); }
  // These three fail the command if it does not exist. Their results are good until Apply.
  JsonValue root();
  JsonMatches Select(const JsonPath& path) { return SearchPath(root(), path.steps, work_); }
  JsonEdits& edits();

  // The document becomes `bytes`, and keeps its expiry.
  void Assign(std::string bytes);
  // The edits take effect. Returns how many have counted.
  size_t Apply();
  // Applies, and gives the result to the key with a keyspace event, unless nothing was assigned or
  // edited. Then it is not used any more. False: nothing was.
  bool Save(std::string_view event);

 private:
  CommandKey& key_;
  JsonWork& work_;
  std::string_view bytes_;  // the key's, or owned_
  std::string owned_;
  std::optional<JsonEdits> edits_;
  bool is_changed_ = false;
  bool is_whole_ = false;  // splices_ do not lead from the key's value to this one
  std::string splices_;
  size_t spliced_ = 0;  // so much of them is in bytes_
};

// The class of the keyspace events, that of Redis's modules.
inline constexpr char kJsonEvent = 'd';

}  // namespace kindred

#endif  // KINDRED_JSON_JSON_DOCUMENT_H_
