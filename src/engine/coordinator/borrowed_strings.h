// Keeps a transaction from fetching long strings of which this node has a copy. It asks for their
// outlines, and takes each value from the own version with the same dot. A dot names one value, so
// it does not matter whether that version is known here to be decided.
//
// A plain value, for one step of a transaction. It takes the locks of stripes.
#ifndef KINDRED_COORDINATOR_BORROWED_STRINGS_H_
#define KINDRED_COORDINATOR_BORROWED_STRINGS_H_

#include <map>
#include <span>
#include <vector>

#include "coordinator/coordinator_parts.h"
#include "coordinator/read_set.h"

namespace kindred {

class BorrowedStrings {
 public:
  // `keys` are about to be read. `parts` and `reads` outlive it.
  BorrowedStrings(const CoordinatorParts& parts, const ReadSet& reads, std::span<const size_t> keys,
                  const Turn& turn);

  // What to ask for.
  Detail detail(size_t key) const {
    return versions_.contains(key) ? Detail::kOutline : reads_.detail(key);
  }
  // Completes the record that was read of a key. False: this node lacks one of its values.
  bool Fill(size_t key, Record* record, const Turn& turn) const;

 private:
  std::vector<Version> OwnVersionsOf(size_t key, const Turn& turn) const;

  const CoordinatorParts& parts_;
  const ReadSet& reads_;
  std::map<size_t, std::vector<Version>> versions_;  // by key, as they were before the read
};

}  // namespace kindred

#endif  // KINDRED_COORDINATOR_BORROWED_STRINGS_H_
