// Anti-entropy: finds the keys on which two replicas differ, even if no client reads them. It
// descends a hash tree, from the vnodes that both hold to slots, key ranges and keys, and follows
// only digests that differ. The keys that it finds go through read repair (routing/key_reader.h).
//
//     this node                          a peer
//       |--- DigestAsk vnode, digest ----->|
//       |<-- DigestTell slots -------------|   of a vnode that differs
//       |--- RangeAsk ranges, digests ---->|   of its slots that differ, page by page
//       |<-- RangeTell keys, hashes -------|   of ranges that differ (repair/key_ranges.h)
//
// Where this node lacks much, the range is streamed instead (maintenance/range_stream.h): for a
// vnode that it has to fill, and after a page with many differences. The comparison then resumes
// where it was.
//
// A walk compares with one peer, a few vnodes at a time. The next walk begins when the repairs are
// done, so that it does not find the same keys. Lost requests are retried. An unreachable peer is
// postponed until after the others.
//
// Owned by loop 0's Node.
#ifndef KINDRED_REPAIR_ANTI_ENTROPY_H_
#define KINDRED_REPAIR_ANTI_ENTROPY_H_

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "message/message.h"
#include "message/outbox.h"
#include "message/repair_messages.h"
#include "repair/key_ranges.h"

namespace kindred {

// Where the record keys of a slot begin; behind the last slot: where they end.
std::string SlotStart(uint32_t slot);

// So many times as much is kept in flight to another site, so that a repair or a move is not bound
// by the round trip.
constexpr size_t WindowFactor(uint64_t round_trip_ms) {
  return std::min<size_t>(1 + round_trip_ms / 5, 8);
}

// Whether it costs less to stream all keys of a range than to mend those that differ one by one.
constexpr bool IsWorthStreaming(uint64_t differing, uint64_t all) { return 16 * differing >= all; }

// Of a vnode's slots, from the first one on.
struct VnodeDigests {
  uint16_t first_slot = 0;
  std::vector<uint64_t> slots;

  uint64_t Sum() const;
};

class AntiEntropy {
 public:
  // The node whose records are compared.
  class Host {
   public:
    // Which vnodes this node and the peer hold.
    virtual std::vector<uint32_t> VnodesSharedWith(Peer peer) = 0;
    // Nothing: they are being counted.
    virtual std::optional<VnodeDigests> DigestsOf(uint32_t vnode) = 0;
    virtual bool IsReachable(Peer peer) const = 0;
    virtual uint64_t RoundTripMs(Peer /*peer*/) const { return 0; }  // to another site
    // Reads a page of what this node holds of a range of record keys: OnRead.
    virtual void Read(uint64_t id, const std::string& from, const std::string& until) = 0;
    // It is compared with before the others.
    virtual bool IsNear(Peer /*peer*/) const { return false; }
    virtual bool HasToFill(uint32_t /*vnode*/) const { return false; }
    // Copies a range, as far as that pays: OnStreamed. False: it cannot.
    virtual bool Stream(uint64_t /*id*/, uint32_t /*vnode*/, const std::string& /*from*/,
                        const std::string& /*until*/) {
      return false;
    }
    virtual void EndStreams() {}
    // A key of which the peer has this record, and this node another one.
    virtual void Mend(const RangeTell::Item& theirs) = 0;
    // Adopts the peer's grant, fence and flush watermarks. Only a bootstrapping node gets them.
    virtual void Heed(uint32_t /*vnode*/, const DigestTell::Promises& /*promises*/) {}
    // There is as much to mend as can be for now; and nothing is left of it.
    virtual bool IsBusy() const = 0;
    virtual bool IsIdle() const = 0;
    // The walk is over.
    virtual void OnCompared(Peer peer) = 0;
    virtual void Send(Peer to, Message message) = 0;

   protected:
    ~Host() = default;
  };
  // A page has to lack so many keys to be streamed.
  explicit AntiEntropy(Host& host, size_t streamed_keys_min = 1);

  // All vnodes that both hold, or only these of them. Only the former ends in Host::OnCompared.
  void CompareWith(Peer peer);
  void CompareWith(Peer peer, std::set<uint32_t> vnodes);
  // The walk that is under way begins anew, as the vnodes may be other ones.
  void Restart();
  void OnLinkDown(Peer peer);
  void OnDigestTell(Peer from, const DigestTell& tell, uint64_t now_ms);
  void OnRangeTell(Peer from, const RangeTell& tell, uint64_t now_ms);
  // The page ends before `next`; empty: it has all of the range.
  void OnRead(uint64_t id, KeyHashes ours, const std::string& next, uint64_t now_ms);
  // The stream has got as far as `next`.
  void OnStreamed(uint64_t id, const std::string& next, uint64_t now_ms);
  void OnTick(uint64_t now_ms);

  // How many vnodes it has still to look at, once for each peer. 0: all is compared.
  size_t vnodes_left() const;
  // Of the walk, while the host is asked to mend: its peer, and whether the vnode was named.
  Peer peer() const { return *peer_; }
  bool IsNamed(uint32_t vnode) const { return walk_.vnodes.contains(vnode); }
  // No reachable peer is left to compare with.
  bool IsAtRest() const { return !peer_.has_value() && !NextPeer().has_value(); }

 private:
  struct Comparison {
    uint32_t vnode = 0;
    // The slots that differ: the first and the last one of each run of them. The last run, which is
    // the lowest, is looked at. None: not known yet.
    std::vector<std::pair<uint16_t, uint16_t>> runs;
    std::string from;             // all before it has been compared
    KeyHashes ours;               // that page,
    std::optional<RangeAsk> ask;  // and what is asked about it; nothing: it has to be read
    std::string streamed_until;   // nothing before it is streamed again
    uint64_t ask_at_ms = 0;       // it is asked, or asked again
  };
  struct Wanted {
    std::optional<size_t> all;  // how many vnodes that is; nothing: not all are wanted
    std::set<uint32_t> vnodes;  // that were named
  };
  using Comparisons = std::map<uint64_t, Comparison>;
  void Ask(uint64_t id, Comparison& comparison, uint64_t now_ms);
  void Read(uint64_t id, Comparison& comparison);
  bool Stream(uint64_t id, Comparison& comparison, const std::string& at_least_until);
  Comparison* ComparisonOf(Peer from, uint64_t id);
  std::optional<Peer> NextPeer() const;
  void BeginWalk(Peer peer);
  void EndWalk();

  Host& host_;
  const size_t streamed_keys_min_;
  std::map<Peer, Wanted> wanted_;
  Wanted walk_;                   // what the walk is for
  std::optional<Peer> peer_;      // of the walk
  std::vector<uint32_t> vnodes_;  // that it has to look at, the next one last
  Peer last_peer_ = kSelf;
  uint64_t last_id_ = 0;
  Comparisons comparisons_;  // by the number of their questions
};

}  // namespace kindred

#endif  // KINDRED_REPAIR_ANTI_ENTROPY_H_
