// The keys and function libraries that the target cannot hold, or only in part. The first ones of
// each kind are printed, and all are counted. Any thread; one lock.
#ifndef KINDRED_MIRROR_OMISSIONS_H_
#define KINDRED_MIRROR_OMISSIONS_H_

#include <cstdint>
#include <map>
#include <string>
#include <string_view>

#include "absl/container/flat_hash_set.h"
#include "base/mutex.h"
#include "mirror/lag_display.h"

namespace kindred {

class Omissions {
 public:
  static constexpr int64_t kLibraries = -1;  // in the place of a database

  explicit Omissions(LagDisplay& display) : display_(display) {}

  // `what` continues a sentence that begins with the key.
  void Add(int64_t db, std::string_view name, const std::string& what);
  bool Contains(int64_t db, std::string_view name) const;
  size_t size() const;
  // Before a key, the libraries or all keys are copied again. Nothing is printed twice.
  void Remove(int64_t db, std::string_view name);
  void ClearLibraries();
  void ClearKeys();

 private:
  LagDisplay& display_;
  mutable Mutex mutex_;
  absl::flat_hash_set<uint64_t> keys_ GUARDED_BY(mutex_);  // These three hold hashes.
  absl::flat_hash_set<uint64_t> libraries_ GUARDED_BY(mutex_);
  absl::flat_hash_set<uint64_t> shown_ GUARDED_BY(mutex_);
  std::map<std::string, uint64_t> counts_ GUARDED_BY(mutex_);  // by `what`
};

}  // namespace kindred

#endif  // KINDRED_MIRROR_OMISSIONS_H_
