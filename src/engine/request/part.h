// What a transaction's coordinator asks of one primary, and the answer (state/decisions.h). A
// *part* has a *share* for each vnode, and each share gets a *vote*. Plain values.
//
// A part travels as a Forward of the command `_part step shares [ticket]`. The reply is a bulk
// string of votes.
//
//   share := count:varint key*
//   key   := record_key:bytes change flags:u8 [context written:varint existed:u8]
//   flags := bit 0: the context follows; bit 1: needs_room; bit 2: kOutline; bit 3: kSmallValue;
//            bit 4: fits_full_disk
//   vote  := what:u8 group_time:varint count:varint record*
#ifndef KINDRED_REQUEST_PART_H_
#define KINDRED_REQUEST_PART_H_

#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "causal/watched_state.h"
#include "request/internal_commands.h"
#include "request/job.h"
#include "value/change.h"

namespace kindred {

inline constexpr std::string_view kPartCommand = "_part";

struct Share {
  // A vnode with more of the keys has several shares.
  static constexpr size_t kKeysMax = 256;

  struct Key {
    std::string key;  // a record key
    // The state that was read, which prepare validates. Nothing: the write is blind.
    std::optional<WatchedState> seen = {};
    Change change = {};
    // Both only from kOutlinesVersion on.
    bool needs_room = false;  // a primary at maxmemory refuses the change
    Detail detail = Detail::kValue;
    bool fits_full_disk = false;  // see primary/full_disk.h
  };

  OfKeys<Key> keys;
};

struct Part {
  enum class Step : uint8_t {
    kRead,     // the records that a majority has
    kLock,     // waits for the keys, locks them, and reads the primary's records
    kTryLock,  // kRead and a no-wait lock: it fails if another transaction has a key
    kPrepare,
    kPause,  // pauses the writes of the keys, and then reads like kRead
  };
  static bool OnlyReads(Step what) { return what == Step::kRead || what == Step::kPause; }

  std::vector<std::string> Encode() const;
  // Nothing: these are not the words of a part.
  static std::optional<Part> Decode(std::span<const std::string> words);

  Step step = Step::kRead;
  std::vector<Share> shares;
  // Names a reader's pauses, and orders them among those of others. A kRead with it ends them.
  uint64_t ticket = 0;
};

struct Vote {
  enum class What : uint8_t {
    kYes,
    kConflict,  // a key has changed, or another transaction has it
    kNotRun,    // nothing was prepared, and the share may be sent again
    kUnknown,
  };

  // Of a share with so many keys that has run by itself.
  static Vote Of(const JobResult& result, Part::Step step, size_t keys);
  void Encode(ByteWriter& out) const;
  // kUnknown unless it fits such a share.
  static Vote Decode(ByteReader& in, Part::Step step, size_t keys);

  What what = What::kUnknown;
  uint64_t group_time = 0;      // see JobResult
  OfKeys<Record> records = {};  // by key, if they were read
};

// `decision` is empty if it only reads. REQUIRES: it has shares
std::shared_ptr<Commands> LocatePart(const Topology& topology, Part part, std::string decision);
// A share by itself, as the commands that do the same (request/internal_commands.h).
std::shared_ptr<const Commands> LocateShare(const Topology& topology, const Share& share,
                                            Part::Step step, const std::string& decision);

}  // namespace kindred

#endif  // KINDRED_REQUEST_PART_H_
