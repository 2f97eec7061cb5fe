// Redis's min-replicas-to-write: this node refuses a client's write unless that many replicas of
// the key are alive besides its primary. It is checked before the write; W says how many acks the
// write waits for. All writes are refused in the same way while the roster says so.
//
// Threads: any.
#ifndef KINDRED_STATE_MIN_REPLICAS_H_
#define KINDRED_STATE_MIN_REPLICAS_H_

#include <atomic>
#include <cstddef>
#include <cstdint>

#include "command/run_command.h"
#include "request/cluster_view.h"

namespace kindred {

class MinReplicas {
 public:
  // `refuses_all` outlives it.
  explicit MinReplicas(const std::atomic<bool>& refuses_all) : refuses_all_(refuses_all) {}

  void Set(uint32_t others) { others_.store(others, std::memory_order_relaxed); }

  // A command that names no key may write any.
  bool AreLacking(const ClusterView& view, const CommandRow& row, Args args) const {
    if (refuses_all_.load(std::memory_order_relaxed)) return true;
    const uint32_t others = others_.load(std::memory_order_relaxed);
    if (others == 0) return false;
    const Topology& topology = view.topology();
    const KeyRange keys = KeysOf(row, args);
    const size_t count = keys.count != 0 ? keys.count : topology.vnode_count();
    for (size_t i = 0; i < count; ++i) {
      const uint32_t vnode = keys.count != 0 ? topology.VnodeOf(topology.SlotOf(args[keys.At(i)]))
                                             : static_cast<uint32_t>(i);
      const ReplicaSet& replicas = view.ReplicasOf(vnode);
      if (replicas.Count(view.AliveOf(replicas)) <= others) return true;
    }
    return false;
  }

 private:
  const std::atomic<bool>& refuses_all_;
  std::atomic<uint32_t> others_{0};
};

}  // namespace kindred

#endif  // KINDRED_STATE_MIN_REPLICAS_H_
