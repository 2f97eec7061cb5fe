// What a script's run is given besides its keys, and what it lacks. A script is a function of the
// keys that it reads, of the answers to its questions about the whole keyspace, and of a time and a
// seed that are the same in all runs of one call. Which keys it touches shows only when it runs; so
// a run that touches one that it was not given goes on as if the key did not exist, to find out
// what else it wants, and nothing of that run is seen by anybody. Then it is run again with all.
#ifndef KINDRED_SCRIPT_SCRIPT_CONTEXT_H_
#define KINDRED_SCRIPT_SCRIPT_CONTEXT_H_

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace kindred {

class Scripts;
struct CommandRow;

struct ScriptWants {
  struct Key {
    std::string name;
    uint8_t db = 0;
    auto operator<=>(const Key&) const = default;
  };
  // A command over the whole keyspace, such as KEYS.
  struct Question {
    std::vector<std::string> args;
    uint8_t db = 0;
    auto operator<=>(const Question&) const = default;
  };

  size_t command = 0;     // of those that run as one: which it is that wants
  std::vector<Key> keys;  // that it was not given; each once, as below
  std::vector<Question> questions;
  bool source = false;  // its text is not known here
  bool time = false;    // it takes longer than a loop may be held up

  bool empty() const { return keys.empty() && questions.empty() && !source && !time; }

  // Between nodes.
  std::string Encode() const;
  static bool Decode(std::string_view bytes, ScriptWants* wants);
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
  Scripts* scripts = nullptr;
  // Null: it runs on a loop, and gives up after some steps. Else it takes the time that it needs,
  // unless this becomes true.
  const std::atomic<bool>* stop = nullptr;

  ScriptWants wants;
  ScriptTally tally;
  std::vector<ScriptMessage> messages;
  std::vector<std::pair<int, std::string>> log;  // what it has logged, with Redis's levels
};

}  // namespace kindred

#endif  // KINDRED_SCRIPT_SCRIPT_CONTEXT_H_
