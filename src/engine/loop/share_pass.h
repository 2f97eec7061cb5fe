// A pass over stripes in which all shares that are prepared or concluded reach the log as one batch
// (replica/group_batch.h). A stripe that has added to the batch stays locked until that is queued.
// A batch has the stripes of one lane, as a frame has, so that the loops still work side by side.
//
// A value on the stack of one loop, which holds no other stripe's lock.
#ifndef KINDRED_LOOP_SHARE_PASS_H_
#define KINDRED_LOOP_SHARE_PASS_H_

#include <algorithm>
#include <cstdint>
#include <span>
#include <vector>

#include "absl/container/inlined_vector.h"
#include "loop/key_prefetcher.h"
#include "replica/group_batch.h"
#include "request/rules.h"
#include "state/cluster_state.h"
#include "state/stripes.h"

namespace kindred {

class SharePass {
 public:
  // One that only concludes shares.
  explicit SharePass(Stripes& stripes);
  // One that prepares them: in part records, if the cluster has finalized a format with those.
  SharePass(Stripes& stripes, const ClusterState& cluster, const Rules& rules);
  ~SharePass() { End(); }

  // The lock is held at least until the next call. REQUIRES: the stripes of a lane ascend
  Stripe& Lock(uint32_t index);
  // Queues the batch and releases the locks. Returns the highest sequence of the pass; 0: none.
  uint64_t End();

  // A whole pass, with the arguments of VisitByStripe. Returns what End does.
  template <typename Entry>
  uint64_t Visit(std::vector<Entry>& entries, const ClusterView& view, const auto& key_of,
                 const auto& fetch_also, const auto& visit) {
    std::ranges::sort(entries, {}, [this](const Entry& each) {
      return (uint64_t{stripes_.LaneOf(each.stripe)} << 16 | each.stripe) << 32 | each.index;
    });
    for (size_t i = 0; i + 1 < entries.size();) {
      KeyPrefetcher ahead(stripes_, view);
      for (const size_t end = std::min(entries.size(), i + KeyPrefetcher::kKeysMax); i < end; ++i)
        ahead.Add(entries[i].vnode, key_of(entries[i]));
      ahead.FetchRecords(fetch_also);
    }
    for (size_t begin = 0, end = 0; begin < entries.size(); begin = end) {
      while (end < entries.size() && entries[end].stripe == entries[begin].stripe) ++end;
      visit(Lock(entries[begin].stripe),
            std::span<const Entry>(entries).subspan(begin, end - begin));
    }
    return End();
  }

  // The same over `items` that have record keys: it calls visit(stripe, item).
  void VisitEach(const auto& items, const ClusterView& view, const auto& key_of,
                 const auto& visit) {
    std::vector<Located> entries;
    entries.reserve(items.size());
    for (uint32_t i = 0; i < items.size(); ++i) {
      const uint32_t vnode = view.VnodeOfRecordKey(key_of(items[i]));
      entries.push_back({stripes_.IndexOf(vnode), i, vnode});
    }
    const auto key_at = [&](const Located& at) -> std::string_view {
      return key_of(items[at.index]);
    };
    const auto fetch = [this](uint32_t vnode) { stripes_.OfVnode(vnode).FetchForWrite(vnode); };
    Visit(entries, view, key_at, fetch, [&](Stripe& stripe, std::span<const Located> its) {
      for (const Located& at : its) visit(stripe, items[at.index]);
    });
  }

 private:
  struct Located {
    uint32_t stripe = 0, index = 0, vnode = 0;
  };

  void UnlockLast();

  Stripes& stripes_;
  GroupBatch batch_;
  absl::InlinedVector<uint32_t, 32> locked_;
  size_t groups_before_ = 0;  // in the batch, when the last stripe was locked
};

}  // namespace kindred

#endif  // KINDRED_LOOP_SHARE_PASS_H_
