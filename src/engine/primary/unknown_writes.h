// The keys whose last guarded write has an unknown outcome. A replica may have that version though
// this node does not, and this node's next dot would cover it. So such a key takes neither the fast
// path nor a marker until a later write of it is committed.
//
// Part of a Primary, under its lock.
#ifndef KINDRED_PRIMARY_UNKNOWN_WRITES_H_
#define KINDRED_PRIMARY_UNKNOWN_WRITES_H_

#include <cstdint>
#include <functional>
#include <set>
#include <string>
#include <string_view>

#include "proposer/guarded_write.h"

namespace kindred {

class UnknownWrites {
 public:
  // Calls GuardedWrite::Abandon, and remembers the keys if a replica may have `taken` the write.
  uint64_t Abandon(GuardedWrite& write, bool taken) {
    for (const CachedRecord* entry : write.entries()) {
      if (taken) keys_.emplace(entry->key());
    }
    return write.Abandon(taken);
  }
  void OnCommitted(const CachedRecords& entries) {
    if (keys_.empty()) return;
    for (const CachedRecord* entry : entries) keys_.erase(std::string(entry->key()));
  }

  bool contains(std::string_view record_key) const { return keys_.contains(record_key); }
  bool empty() const { return keys_.empty(); }

 private:
  std::set<std::string, std::less<>> keys_;
};

}  // namespace kindred

#endif  // KINDRED_PRIMARY_UNKNOWN_WRITES_H_
