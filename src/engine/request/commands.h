// Commands on keys of one slot that run atomically and in isolation. Usually that is one command on
// one key. It can also be a multi-key command, or the commands of MULTI ... EXEC.
//
// Immutable after construction, and shared along the request's path.
#ifndef KINDRED_REQUEST_COMMANDS_H_
#define KINDRED_REQUEST_COMMANDS_H_

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "absl/container/inlined_vector.h"
#include "causal/context.h"
#include "causal/watched_state.h"
#include "command/row.h"

namespace kindred {

// Arguments that outlive the bytes they came in. Moving it keeps its views.
class OwnedArgs {
 public:
  OwnedArgs() = default;
  explicit OwnedArgs(Args args);
  OwnedArgs(OwnedArgs&&) = default;
  OwnedArgs& operator=(OwnedArgs&&) = default;

  Args args() const { return {views_.data(), views_.size()}; }
  bool empty() const { return views_.empty(); }

 private:
  std::unique_ptr<char[]> bytes_;
  absl::InlinedVector<std::string_view, 6> views_;
};

// Per batch, since each script may block the loop for a millisecond.
inline constexpr size_t kScriptsTogetherMax = 64;

// Of what runs as one: the commands of a MULTI, or the keys of an MSET and its like; and the bytes
// of their arguments.
inline constexpr size_t kAtomicItemsMax = 2'000'000;
inline constexpr size_t kAtomicBytesMax = size_t{64} << 20;
// With more keys or commands, a worker of the coordinator computes it.
inline constexpr size_t kKeysOnLoopMax = 16'384;

struct Part;

struct Commands {
  struct Command {
    const CommandRow* row = nullptr;  // kRead, kRecordRead, kWrite, kManyKeys or kScript
    OwnedArgs args;
    uint8_t db = 0;
    uint8_t protocol = 0;                 // see Request::Command; it is not forwarded
    absl::InlinedVector<size_t, 1> keys;  // which of the keys below, in the order of KeysOf
  };
  // Nothing is done if the key has been written since, or is gone.
  struct Watch {
    size_t key = 0;
    WatchedState state;
  };
  absl::InlinedVector<Command, 1> list;
  std::vector<Watch> watches;
  absl::InlinedVector<std::string, 1> keys;  // record keys, each once
  uint32_t vnode = 0;                        // of all of them
  bool multi = false;                        // the reply is an array of the commands' replies
  // They are separate commands of a pipeline. If they take too long for a loop they come back, as
  // a script does, and each gets the time and the limits that it has by itself.
  bool is_segment = false;
  int protocol = 2;
  // Of all replies together. Each that does not fit is kReplyTooLarge, although its command has
  // run.
  size_t reply_bytes_max = kNoReplyLimit;
  // The key of a commit record (state/decisions.h). If set, this is a share of a transaction, which
  // stays prepared until the verdict. If it only reads records, its keys are locked until then.
  std::string decision = {};
  // Not null: several shares, in the place of commands. `keys` and `vnode` name only the first key.
  std::shared_ptr<const Part> part = {};
  uint64_t located_by = 0;  // digest of the Colocation that the keys' slots are by; 0: of any

  // The command, where it is one that came by itself.
  const Command* single() const { return list.size() == 1 && !multi ? &list.front() : nullptr; }
  bool Has(std::string_view record_key) const;
  bool HasScripts() const;
  // They may end as Outcome::kWants.
  bool MayComeBack() const { return is_segment || HasScripts(); }

  bool HoldsKeys() const;
  // It locks its keys, and waits if other transactions have locked them.
  bool Queues() const;
  // Whether the keys' slots were computed with this topology's colocation.
  bool IsLocatedBy(const Topology& topology) const;
  // They look at a key's stored record, and would not see what a batch has done before them.
  bool ReadRecords() const;
  bool MayWrite() const;
  // They are refused at maxmemory.
  bool AddsData() const;
  size_t ArgumentBytes() const;
  // The result does not depend on the keys' values.
  bool IsBlind() const;
};

// The keys of which commands need no values, as they all ReplacesUnseen. Most keys are cached, so
// it looks at the commands only when it is asked. They outlive it.
class ReplacedKeys {
 public:
  explicit ReplacedKeys(const Commands& commands) : commands_(commands) {}

  bool Has(size_t key);  // by its place among theirs; false beyond those

 private:
  enum class Use : uint8_t { kNone, kReplaced, kNeeded };

  const Commands& commands_;
  absl::InlinedVector<Use, 8> uses_;
};

}  // namespace kindred

#endif  // KINDRED_REQUEST_COMMANDS_H_
