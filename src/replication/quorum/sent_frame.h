// What a primary remembers of a frame of writes, until all are over and all replicas have answered.
//
// One loop fills it. From Changes::BeginFrame on it is constant, but for the members that say
// otherwise.
#ifndef KINDRED_QUORUM_SENT_FRAME_H_
#define KINDRED_QUORUM_SENT_FRAME_H_

#include <atomic>
#include <forward_list>
#include <span>
#include <string>

#include "absl/container/inlined_vector.h"
#include "quorum/part_tally.h"
#include "quorum/write_tally.h"

namespace kindred {

struct SentFrame {
  static constexpr uint32_t kNoSlot = UINT32_MAX;

  // A write is *open* until it is committed or abandoned; an unguarded one commits at once. It is
  // *over* when, in addition, no reply is outstanding.
  enum class State : uint8_t { kOpen, kDecided, kAbandoned, kOver };
  struct Write {
    const WriteQuorum* quorum = nullptr;
    uint32_t vnode = 0;
    // Among the pending writes of its primary, whose lock guards this; kNoSlot: it has ended there.
    uint32_t slot = kNoSlot;
    // That write and its first record. Only for prefetching, as they may be gone.
    const void *pending = nullptr, *record = nullptr;
    PartTally* part = nullptr;  // of a share that was prepared with the rest of its part
    uint32_t keys_end = 0;
    // Guarded by Changes. A replica is lacking if it was not sent the write, has refused it, or was
    // cut off.
    uint32_t unanswered = quorum->sent, lacking = quorum->spared;
    State state = State::kOpen;
    uint8_t sweeps = 0;  // that found it ended, with replies outstanding
  };
  struct Key {
    uint32_t bucket = 0;  // see Changes::HasUndecided
    uint32_t size = 0;    // 0: the writer does not want to hear of it again
    size_t offset = 0;    // in key_bytes
    uint64_t time = 0;    // of its dot
  };

  std::span<const Key> KeysOf(size_t index) const {
    return {keys.data() + (index == 0 ? 0 : writes[index - 1].keys_end),
            keys.data() + writes[index].keys_end};
  }
  std::string_view NameOf(const Key& key) const {
    return {key_bytes.data() + key.offset, key.size};
  }

  uint64_t id = 0;
  uint32_t lane = 0;     // of the links that it is sent on
  uint64_t sent_ms = 0;  // by the steady clock
  std::forward_list<WriteQuorum> quorums;
  std::forward_list<PartTally> parts;
  absl::InlinedVector<Write, 1> writes;
  absl::InlinedVector<Key, 1> keys;
  std::string key_bytes;
  size_t over = 0;  // writes in state kOver; guarded by Changes
  std::atomic<bool> has_ack = false;
  std::atomic<bool> is_sent = false;  // until then other loops read nothing else of it
};

}  // namespace kindred

#endif  // KINDRED_QUORUM_SENT_FRAME_H_
