// The libraries and users that were changed through another node, and not yet through this one.
//
// Cluster clients send FUNCTION LOAD, FUNCTION DELETE and ACL DELUSER to every master, since each
// node of a Redis Cluster has its own functions and users. Here the first node changes them for
// all. So the cluster port of each other node answers one repeat as if it had made the change.
//
// Any thread; one lock. Nothing of it is stored.
#ifndef KINDRED_ROSTER_EXPECTED_REPEATS_H_
#define KINDRED_ROSTER_EXPECTED_REPEATS_H_

#include <cstddef>
#include <cstdint>
#include <string_view>

#include "absl/container/flat_hash_set.h"
#include "base/hash.h"
#include "base/mutex.h"

namespace kindred {

class ExpectedRepeats {
 public:
  // Changes through the standalone port are never repeated. Beyond so many, all are forgotten.
  static constexpr size_t kNamesMax = 65536;

  void Add(std::string_view name);
  bool Has(std::string_view name) const;
  void Remove(std::string_view name);
  void Clear();

 private:
  mutable Mutex mutex_;
  absl::flat_hash_set<uint64_t> hashes_ GUARDED_BY(mutex_);
};

}  // namespace kindred

#endif  // KINDRED_ROSTER_EXPECTED_REPEATS_H_
