// What a script's run is given besides its keys, and what it lacks. A script is a function of the
// keys that it reads, of the answers to its queries (script_queries.h), and of a time and a seed
// that are the same in all runs of one call. Which keys it touches shows only when it runs. One
// that it has not declared is discovered then (request/shared_drafts.h). If that cannot be had at
// once the run goes on with a guess, to find out what else it wants, and nothing of that run is
// seen by anybody. Then it is run again with all.
#ifndef KINDRED_SCRIPT_SCRIPT_CONTEXT_H_
#define KINDRED_SCRIPT_SCRIPT_CONTEXT_H_

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/container/node_hash_map.h"
#include "command/row.h"
#include "script/script_queries.h"
#include "value/change.h"

namespace kindred {

class Scripts;

// What one call may touch or list. A call that needs more is refused.
inline constexpr size_t kScriptKeysMax = 2'000'000;
inline constexpr size_t kScriptKeyBytesMax = size_t{512} << 20;
inline constexpr size_t kScriptValueBytesMax = size_t{2} << 30;
inline constexpr std::string_view kScriptTooLarge =
    "ERR the script needs more than 2000000 keys, 512 MB of key names, 2 GB of values or 10000 "
    "different queries; nothing was done";
inline constexpr std::string_view kScriptKilled = "ERR Script killed by user with SCRIPT KILL...";

struct MissingInputs {
  struct Key {
    std::string name;
    uint8_t db = 0;
    auto operator<=>(const Key&) const = default;
    template <typename State>
    friend State AbslHashValue(State state, const Key& key) {
      return State::combine(std::move(state), key.name, key.db);
    }
  };

  size_t command = 0;     // of those that run as one: which it is that wants
  std::vector<Key> keys;  // that it was not given
  bool queries = false;   // it has to run at the coordinator, with the open ones answered
  bool source = false;    // its text is not known here
  bool time = false;      // it takes longer than a loop may be held up

  bool AreOnlyKeys() const { return !queries && !source && !time; }
  bool empty() const { return keys.empty() && AreOnlyKeys(); }

  // Between nodes.
  std::string Encode() const;
  static bool Decode(std::string_view bytes, MissingInputs* missing_inputs);
};

// What a script publishes, which clients get when it has ended.
struct ScriptMessage {
  bool shard = false;
  std::string channel;
  std::string message;
};

// What a script has called, for the statistics of the node at which it ran.
struct ScriptTally {
  struct Command {
    const CommandRow* row = nullptr;
    uint64_t calls = 0, failed = 0, rejected = 0;
  };
  std::vector<Command> commands;  // each once
  // By their first word; but for the one that the script ends with, which is counted as a reply.
  std::map<std::string, uint64_t> errors;
};

struct ScriptContext {
  using Guesser = std::function<const Record*(std::string_view key, uint8_t db)>;

  // The draft of a key that the run was not given.
  KeyDraft Guess(std::string_view key, uint8_t db, uint64_t now_ms);
  // Null: the command is an open query now, and the run does not count. REQUIRES: queries
  const std::string* ReplyTo(const ScriptQueries::Command& command);

  Scripts* scripts = nullptr;
  // Null: it runs on a loop, and gives up when its fuel is spent. Else it takes the time that it
  // needs, unless this becomes true.
  const std::atomic<bool>* stop = nullptr;
  ScriptQueries* queries = nullptr;  // null: none has been asked yet, or this is no coordinator
  std::vector<KeyDraft> drafts;      // with queries: all keys of the script's transaction
  // The draft of a key that the call has not declared; a null draft: it cannot be had now.
  std::function<KeyDraft(std::string_view key, uint8_t db)> discover;
  // What such a key is guessed to hold. Null: nothing.
  Guesser guess;
  // Records that have come without their values. To a command that needs one, the key is not given.
  // Null: there are none.
  std::function<bool(const Record&)> is_outline;

  MissingInputs missing_inputs;
  absl::node_hash_map<MissingInputs::Key, Draft> guesses;
  ScriptTally tally;
  std::vector<ScriptMessage> messages;
  std::vector<std::pair<int, std::string>> log;  // what it has logged, with Redis's levels
};

}  // namespace kindred

#endif  // KINDRED_SCRIPT_SCRIPT_CONTEXT_H_
