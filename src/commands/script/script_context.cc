#include "script/script_context.h"

#include "base/bytes.h"

namespace kindred {

// On the wire `queries` is a list of commands, of which only counts whether it is empty.
std::string MissingInputs::Encode() const {
  std::string bytes;
  ByteWriter out(&bytes);
  out.Varint(command);
  out.Varint(keys.size());
  for (const Key& key : keys) {
    out.Bytes(key.name);
    out.U8(key.db);
  }
  out.Varint(queries ? 1 : 0);
  if (queries) {
    out.Varint(1);
    out.Bytes("dbsize");
    out.U8(0);
  }
  out.U8(static_cast<uint8_t>(source));
  out.U8(static_cast<uint8_t>(time || queries));
  return bytes;
}

bool MissingInputs::Decode(std::string_view bytes, MissingInputs* missing_inputs) {
  ByteReader in(bytes);
  missing_inputs->command = in.Varint();
  for (uint64_t n = in.Varint(); n > 0 && in.ok(); --n) {
    Key& key = missing_inputs->keys.emplace_back();
    key.name = in.Bytes();
    key.db = in.U8();
  }
  for (uint64_t n = in.Varint(); n > 0 && in.ok(); --n) {
    missing_inputs->queries = true;
    for (uint64_t args = in.Varint(); args > 0 && in.ok(); --args) in.Bytes();
    in.U8();
  }
  missing_inputs->source = in.U8() != 0;
  missing_inputs->time = in.U8() != 0 && !missing_inputs->queries;
  return in.AtEnd();
}

KeyDraft ScriptContext::Guess(std::string_view key, uint8_t db, uint64_t now_ms) {
  static const Record kNoRecord;
  MissingInputs::Key name{std::string(key), db};
  auto place = guesses.find(name);
  if (place == guesses.end()) {
    const Record& record = guess == nullptr ? kNoRecord : *guess(key, db);
    place = guesses.try_emplace(std::move(name), record, now_ms).first;
  }
  return {place->first.name, db, &place->second};
}

const std::string* ScriptContext::ReplyTo(const ScriptQueries::Command& command) {
  const auto found = queries->replies.find(command);
  if (found != queries->replies.end()) return &found->second;
  missing_inputs.queries = true;
  if (queries->size() <= ScriptQueries::kQueriesMax) queries->open_commands.insert(command);
  return nullptr;
}

}  // namespace kindred
