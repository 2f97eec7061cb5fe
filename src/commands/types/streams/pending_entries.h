// The pending entries list of one consumer group: what was delivered and not yet acknowledged. An
// entry stays pending when it is deleted from the stream. Each is in two of the stream's trees:
//
//   tree 4    key := group:number id
//             value := consumer:varint delivery_ms:varint deliveries:varint [release:varint]
//   tree 5    key := group:number consumer:number id
//             value := nothing
//
// From its first XNACK or XREADGROUP with CLAIM on, a group also keeps them by time:
//
//   tree 8    key := group:number 0:number                 says that it does
//             key := group:number 1:number delivery_ms:number release:number id
//
// streams/stream_id.h has `number` and `id`. Times are Unix times.
//
// It throws as the tree does. A view on the stack of one thread.
#ifndef KINDRED_STREAMS_PENDING_ENTRIES_H_
#define KINDRED_STREAMS_PENDING_ENTRIES_H_

#include <algorithm>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "streams/stream.h"

namespace kindred {

struct PendingEntry {
  static constexpr uint64_t kDeliveriesMax = INT64_MAX;

  StreamId id;
  uint64_t consumer = 0;     // its number
  uint64_t delivery_ms = 0;  // of the last delivery
  uint64_t deliveries = 1;
  uint64_t release = 0;  // not 0: XNACK has released it, behind those with lower numbers

  uint64_t NextDeliveries() const { return std::min(deliveries + 1, kDeliveriesMax); }
  uint64_t IdleMs(uint64_t now_ms) const { return now_ms > delivery_ms ? now_ms - delivery_ms : 0; }
};

class PendingEntries {
 public:
  // In place of a consumer's number: the whole group.
  static constexpr uint64_t kAnyConsumer = 0;
  // The consumer of released entries. Their delivery time is 0.
  static constexpr uint64_t kReleased = UINT64_MAX - 1;

  PendingEntries(Stream stream, uint64_t group);

  uint64_t Count(uint64_t consumer = kAnyConsumer) const { return Ranks({}, consumer).size(); }
  // The least and the greatest id. Nothing: no entry is pending.
  std::optional<StreamIdRange> Bounds() const;
  std::optional<PendingEntry> Find(StreamId id) const;
  // The first `count` of the range, in the order of their ids.
  std::vector<PendingEntry> List(StreamIdRange range, uint64_t count,
                                 uint64_t consumer = kAnyConsumer) const;
  // The first `count` that were delivered at least `idle_ms` ago and are still in the stream, the
  // oldest delivery first.
  std::vector<PendingEntry> ListIdle(uint64_t idle_ms, uint64_t count, uint64_t now_ms);

  // If the id is pending already, its former consumer loses it.
  void Put(const PendingEntry& entry);
  // The same for many. REQUIRES: they are of one consumer, and their ids ascend
  void PutAll(std::span<const PendingEntry> entries);
  // Quicker than to put them one by one; they may be in any order.
  // REQUIRES: the group is the stream's newest and has none, and no id is there twice
  void Fill(std::vector<PendingEntry> entries);
  // Whether it was pending or not, it now is, without a consumer.
  void Release(StreamId id, uint64_t deliveries);
  // False: it was not pending.
  bool Erase(StreamId id);
  // Returns how many the consumer had.
  uint64_t EraseAllOf(uint64_t consumer);
  void Clear();

 private:
  // Where an id is in the group's tree, or would be put.
  struct Place {
    uint64_t rank = 0;
    std::optional<PendingEntry> entry;
  };

  // With kAnyConsumer these three are about the group's tree, else about the consumers'.
  Tree& TreeOf(uint64_t consumer) const;
  std::string KeyOf(StreamId id, uint64_t consumer) const;
  RankRange Ranks(StreamIdRange range, uint64_t consumer) const;

  Place PlaceOf(StreamId id) const;
  void PutRun(std::span<const PendingEntry> run);
  void TakeFromConsumer(const PendingEntry& entry);

  bool IsKeptByTime() const;
  void KeepByTime();
  std::string TimeKeyOf(const PendingEntry& entry) const;
  void TakeFromTimes(const PendingEntry& entry);

  Stream stream_;
  Tree& by_group_;
  Tree& by_consumer_;
  Tree& by_time_;
  const uint64_t group_;
};

}  // namespace kindred

#endif  // KINDRED_STREAMS_PENDING_ENTRIES_H_
