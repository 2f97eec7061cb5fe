// A call of a script, as nodes give it to each other: the command
//
//   _script sha source options count {key db}* argument*
//
// `count` is that of the keys. `options` are bytes (below). Every run of a call has the same.
#ifndef KINDRED_SCRIPT_SCRIPT_CALL_H_
#define KINDRED_SCRIPT_SCRIPT_CALL_H_

#include <cstdint>
#include <deque>
#include <string>
#include <string_view>
#include <vector>

#include "command/row.h"
#include "script/script_context.h"

namespace kindred {

// Views into the arguments that it was read from, or made of.
struct ScriptCall {
  struct Key {
    std::string_view name;
    uint8_t db = 0;
  };

  std::string_view sha;
  std::string_view source;      // empty: the node that runs it says so if it lacks the text
  bool is_function = false;     // FCALL: `sha` is the function's name
  bool read_only = false;       // EVAL_RO
  bool is_full = false;         // the client's node has no room for more data
  bool lacks_replicas = false;  // it sees too few of them for a write
  uint8_t db = 0;               // that of the client
  uint32_t declared = 0;        // so many of the keys, the first, are the script's KEYS
  uint64_t seed = 0;            // of its random numbers
  uint64_t time_us = 0;         // what TIME tells
  std::string_view user = {};   // whose permissions it has; empty: all
  uint8_t traced = 0;           // bits of ScriptTrace
  std::vector<Key> keys;
  Args arguments = {};  // ARGV
};

// False: it is no such command.
bool ReadScriptCall(Args args, ScriptCall* call);

// The command's words; good as long as this and what `call` has views of.
class ScriptWords {
 public:
  explicit ScriptWords(const ScriptCall& call);
  Args args() const { return words_; }

 private:
  std::string options_, count_;
  std::vector<std::string_view> words_;
};

// MOVE is run as COPY and DEL. Renames their last events to those of MOVE.
void TellAsMove(KeyEvents* events);

// The first word of a call, and where its keys begin.
inline constexpr std::string_view kScriptCommand = "_script";
inline constexpr size_t kScriptKeysAt = 5;
// The database of its i-th key (CommandRow::db_of_key).
uint8_t DbOfScriptKey(Args args, size_t i, uint8_t);

}  // namespace kindred

#endif  // KINDRED_SCRIPT_SCRIPT_CALL_H_
