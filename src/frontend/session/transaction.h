#ifndef KINDRED_SESSION_TRANSACTION_H_
#define KINDRED_SESSION_TRANSACTION_H_

// What a session knows of MULTI and WATCH: the commands that are queued, the keys that are watched
// and what they were, and, while EXEC or WATCH runs, its steps.
// EXEC is one *compound* request: all or nothing, and never seen half done. A read of the keyspace
// (DBSIZE, SCAN) between two commands on keys is in it, and runs as in a script. Other commands
// without keys run when it is done, so whoever hears a PUBLISH sees what was written. Before it run
// only those at the start of the queue that have to keep their place, and what changes the scripts
// for a later command. A watch can still fail then, so with watches nothing with an effect does.
// If neither side of the compound gives a command the result that it has in Redis, EXEC is refused.
//
// FLUSHALL, FLUSHDB and SWAPDB cannot be in a compound, and split the queue. Until something has
// been written the watched keys are looked at with each compound, also where it has no commands: so
// nothing is written once one of them has changed, and the transaction's own writes do not count.
//
// Owned by its session.

#include <array>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/container/flat_hash_set.h"
#include "acl/acl_log.h"
#include "node/node.h"
#include "session/absence_watch.h"
#include "session/follow_up.h"
#include "session/session_command.h"

namespace kindred {

// Bounds of one transaction; a command beyond is refused, and EXEC then, too.
inline constexpr size_t kQueuedCommandsMax = kAtomicItemsMax;
inline constexpr size_t kQueuedBytesMax = kAtomicBytesMax;
inline constexpr size_t kWatchedKeysMax = 2'000'000;

class Transaction {
 public:
  struct Queued {
    const CommandRow* called = nullptr;       // As COMMAND and ACL know it.
    const CommandRow* row = nullptr;          // What runs of it.
    const SessionCommand* command = nullptr;  // Null: it is for the node.
    OwnedArgs args;
    uint8_t db = 0;                       // That it runs on, or has chosen.
    std::string reply;                    // Of those that have run, or are denied.
    bool denied = false;                  // At EXEC, by rules that changed: it does not run.
    std::unique_ptr<FollowUp> follow_up;  // May be null.

    int protocol = 2;          // Of its reply.
    bool in_compound = false;  // As planned.

    bool IsOnKeys() const {
      return command == nullptr && row->kind != RowKind::kKeyspace && !denied;
    }
    // It has no keys, but shows or changes what commands on keys do.
    bool IsOrdered() const {
      const bool publishes = row->channel_use != 0;
      return (command != nullptr ? command->after_all
                                 : row->kind == RowKind::kKeyspace && !publishes) &&
             !denied;
    }
    // The database of the next command, if this one runs on `selected`. `may_select`: SELECT works.
    uint8_t DbAfter(uint8_t selected, bool may_select) const;
    bool Writes() const { return (row->flags & kFlagWrite) != 0; }
  };
  struct Watched {
    std::string key;
    uint8_t db = 0;
    std::shared_ptr<AbsenceWatch> absence;  // Null once the key has been found to exist.
    WatchedState state;
    uint8_t seen_in = 0;  // See Request::Watch.
    Record record = {};   // As it was, without its payloads.
  };
  struct Step {
    enum class What {
      kRecords,   // The records of keys that are to be watched.
      kCompound,  // Commands of the queue on keys, as one.
      kCommand,   // One command of the queue by itself.
      kSession,   // One that the session answers.
    };
    What what;
    size_t index = 0;             // In the queue; of a kCompound where its part of it begins.
    std::vector<size_t> watched;  // Places in `watches`.
    size_t end = 0;               // kCompound: where its part of the queue ends.
    bool ends_all = true;         // An error is all that is answered: nothing was written before.
  };

  // Between MULTI and EXEC.
  bool open = false;
  bool failed = false;  // A command was refused: EXEC will be.
  std::vector<Queued> queue;
  size_t reply_bytes = 0;  // Of the steps that have run.
  size_t queued_bytes = 0;
  std::vector<Watched> watches;

  // While EXEC or WATCH runs.
  bool running = false;
  bool is_exec = false;
  // It is one step, PUBLISH included, and later commands are read meanwhile.
  bool overlaps = false;
  std::string word;  // "EXEC", as the client wrote it.
  std::vector<Step> steps;
  size_t done = 0;
  uint64_t begun_ns = 0;       // When the step at `done` began.
  uint64_t request = 0;        // That the step at `done` waits for; 0: none.
  uint64_t first_request = 0;  // By which the reply's place is known; 0: none was pending.
  uint64_t after = 0;
  uint8_t traced = 0;   // See Request.
  std::string outcome;  // Instead of the replies: an error, or that a watch has failed.
  Failure failure;      // Of the last step.
  std::vector<AclLogEntry> denials;  // For ACL LOG, once the first look at the watches is over.

  // False: the key is watched already. Otherwise the caller adds it to `watches`.
  bool NoteWatched(std::string_view key, uint8_t db);
  // Roughly what the queue and the watches take.
  size_t MemoryBytes() const;

  // Whether all its keys, watched ones included, are of one slot.
  bool IsOfOneSlot(const Topology& topology) const;
  // Whether this node has seen a write of a key that was absent when it was watched.
  bool WasAbsentKeyWritten(uint64_t now_ms) const;
  // The steps of EXEC, or its refusal in `outcome`. `db`: the session's; `may_select`: SELECT
  // works.
  void PlanCompounds(uint8_t db, bool may_select);
  // The steps of WATCH, for the watches from `from` on.
  void PlanWatch(size_t from, const ClusterView& view);
  // Adds the commands and watches of the step at `done`, which is kRecords or kCompound.
  void FillCompound(Request* compound);
  // The commands of a step that is a kCompound.
  std::vector<Queued*> CommandsOf(const Step& step);
  // Takes the reply to it. REQUIRES: it is whole.
  void TakeCompoundReply(std::string_view reply, uint64_t time_ms);
  std::string Reply(int protocol) const;

  // As after DISCARD.
  void Clear();
  void ClearButWatches();

 private:
  Step StepOf(size_t index) const;
  void SetDatabases(uint8_t db, bool may_select);
  void PlanPart(size_t begin, size_t end, bool written);
  void PlanCompound(size_t begin, size_t end, bool written);

  absl::flat_hash_set<std::pair<std::string, uint8_t>> watched_keys_;  // With their databases.
  size_t watched_bytes_ = 0;                                           // Of their names.
  std::vector<std::array<std::string_view, 3>> record_args_;  // Of the compound that is made.
};

}  // namespace kindred

#endif  // KINDRED_SESSION_TRANSACTION_H_
