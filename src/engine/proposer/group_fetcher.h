// Fetches the undecided groups of which a primary has been told only outlines
// (replica/undecided_groups.h). However many batches meet a group, one replica is asked for it,
// once. A group's content never changes, so it does not matter which replica has sent it, or when.
//
// Part of a primary; guarded by its stripe's lock.
#ifndef KINDRED_PROPOSER_GROUP_FETCHER_H_
#define KINDRED_PROPOSER_GROUP_FETCHER_H_

#include <cstdint>
#include <vector>

#include "proposer/primary_deps.h"
#include "replica/stripe.h"
#include "request/turn.h"

namespace kindred {

class GroupFetcher {
 public:
  GroupFetcher(const Stripe& stripe, const PrimaryDeps& deps, uint32_t stripe_index)
      : stripe_(stripe), deps_(deps), stripe_index_(stripe_index) {}

  // The whole of a group that `from` has told of. Null: it is being fetched.
  UndecidedGroup WholeOf(const UndecidedGroup& told, Peer from, const Turn& turn);
  // The group that has arrived. Null: it is not awaited, or the replica no longer keeps it.
  UndecidedGroup OnTell(GroupTell&& tell, const Turn& turn);

  // Forgets the groups that nobody has wanted for a while, and questions without an answer.
  void OnTick(const Turn& turn);
  // Questions may have been lost.
  void OnLinkUp();

 private:
  struct Fetch {
    Dot name;
    uint64_t id = 0;
    Peer asked = kSelf;
    uint64_t until_ms = 0;
    UndecidedGroup group;  // null until it has arrived
  };

  const Stripe& stripe_;
  const PrimaryDeps& deps_;
  const uint32_t stripe_index_;
  uint64_t last_number_ = 0;
  std::vector<Fetch> fetches_;
};

}  // namespace kindred

#endif  // KINDRED_PROPOSER_GROUP_FETCHER_H_
