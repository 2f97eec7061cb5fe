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
#include <utility>

#include "collection/command_keys.h"
#include "json/json_edits.h"

namespace kindred {

class JsonDocument {
 public:
  // Both outlive it. Fails with WRONGTYPE if the key is of another kind.
  JsonDocument(CommandKey& key, JsonWork& work);
  JsonDocument(const JsonDocument&) = delete;

  // All of these see the document as it was before the command.
  bool exists() const { return !bytes_.empty(); }
  JsonLookup& lookup() { return lookup_; }
  // These three fail the command if it does not exist.
  JsonValue root() const;
  JsonMatches Select(const JsonPath& path) { return SearchPath(root(), path.steps, lookup_); }
  JsonEdits& edits();

  // The document becomes `bytes` whatever the edits are, and keeps its expiry.
  void Assign(std::string bytes) { assigned_ = std::move(bytes); }
  // Gives the result to the key with a keyspace event, unless nothing was assigned or edited. Then
  // it is not used any more. Returns how many changes have counted.
  size_t Save(std::string_view event);

 private:
  CommandKey& key_;
  JsonLookup lookup_;
  std::string_view bytes_;  // the key's
  std::string assigned_;
  std::optional<JsonEdits> edits_;
};

// The class of the keyspace events, that of Redis's modules.
inline constexpr char kJsonEvent = 'd';

}  // namespace kindred

#endif  // KINDRED_JSON_JSON_DOCUMENT_H_
