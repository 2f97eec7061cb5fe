// What a RollbackGuard keeps in the column `meta`. Releases that do not know these entries leave
// them alone.
//
//   timelines       -> Timelines::Encode
//   amnesty         -> [number u64]
//   seen/[node u64] -> [timeline u64][position u64]
//   given-up/[id]   -> [1]
//
// A plain value.
#ifndef KINDRED_TIMELINES_WITNESS_STATE_H_
#define KINDRED_TIMELINES_WITNESS_STATE_H_

#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <string_view>

#include "store/store.h"
#include "timelines/timelines.h"

namespace kindred {

struct WitnessState {
  Timelines own;
  uint64_t amnesty = 0;
  std::map<uint64_t, TimelineMark> seen;  // by NumberOfNode
  std::set<std::string, std::less<>> given_up;

  TimelineMark MarkOf(uint64_t node) const;

  // Takes any entry of the column. False: it is one of the above, and damaged.
  bool Read(std::string_view key, std::string_view value);
  void PutOwn(Batch* batch) const;
  void PutAmnesty(Batch* batch) const;
  void PutSeen(uint64_t node, Batch* batch) const;  // or deletes it
  static void PutGivenUp(const std::string& node_id, Batch* batch);
};

}  // namespace kindred

#endif  // KINDRED_TIMELINES_WITNESS_STATE_H_
