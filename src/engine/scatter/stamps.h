// A replica's *stamp* of a vnode is a number that stays the same while the vnode is granted to one
// actor, and nothing but that actor's guarded writes changes it. It is made of the grant and of the
// generation by which read leases are invalidated (state/cache_generations.h). 0 is no stamp.
//
// These functions lock stripes. REQUIRES: no stripe's lock is held
#ifndef KINDRED_SCATTER_STAMPS_H_
#define KINDRED_SCATTER_STAMPS_H_

#include <cstdint>
#include <span>
#include <vector>

#include "message/search_messages.h"
#include "replica/replica.h"
#include "scatter/search_deps.h"

namespace kindred {

// A replica's answer to a primary.
Answered TellStamps(const SearchDeps& deps, const StampAsk& ask, const ClusterView& view);

// As a primary. It also changes when the store has had a record that never showed, which a
// comparison may have taken for this node's, and with the `definitions`, as only indexed keys are
// compared.
uint64_t OwnStamp(const SearchDeps& deps, uint32_t vnode, uint64_t definitions,
                  const ClusterView& view);

// One number for all these vnodes, which ignores generations. While it stays the same, this node
// has shown no undecided write of another primary, and has given none of the vnodes away. If it is
// 0, the grants that this node lacks have been asked for.
uint64_t TenureOf(const SearchDeps& deps, std::span<const uint32_t> vnodes, const Turn& turn);

void WantGrant(const SearchDeps& deps, uint32_t vnode, const Turn& turn);

// The slots whose digests differ from these, or are not known on both sides; in order.
std::vector<uint16_t> DifferingSlots(const SearchDeps& deps, const StampTell::Item& theirs,
                                     const Topology& topology);

}  // namespace kindred

#endif  // KINDRED_SCATTER_STAMPS_H_
