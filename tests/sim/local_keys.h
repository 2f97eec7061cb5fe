// Clients of all sites that use two keys at LOCAL_QUORUM. One is set and read with SIBLINGS; the
// other is also deleted, and read with GET.
//
// A write is *replaced* in its site by one that began there after it was acknowledged. Once that
// one is acknowledged, no read in the site may show the first, not even as a sibling. In the end
// some write is there that did not end before the last acknowledged one began.
#ifndef KINDRED_TESTS_SIM_LOCAL_KEYS_H_
#define KINDRED_TESTS_SIM_LOCAL_KEYS_H_

#include <cstdint>
#include <string>
#include <vector>

#include "tests/sim/open_calls.h"

namespace kindred {

class LocalKeys {
 public:
  LocalKeys(World& world, uint64_t timeout_ms)
      : world_(world), calls_(world), timeout_ms_(timeout_ms) {}

  static std::vector<std::string> Keys() { return {"mls", "mld"}; }
  void Run(size_t node);
  void OnCrash(size_t node) { calls_.OnCrash(node); }
  size_t open() const { return calls_.size(); }
  // `values`: those of the first key in the end. Empty: nothing.
  std::string Wrong(const std::vector<std::string>& values) const;

 private:
  struct Access {
    size_t key = 0;
    size_t site = 0;
    uint64_t start_us = 0;
    std::string value = {};  // empty: a deletion
    uint64_t acked_us = UINT64_MAX;
    bool is_refused = false;
  };

  // A move or a lost disk keeps what a majority of all replicas has, and may change a site's share.
  bool IsPromised() const { return !world_.moves() && !world_.lost_disks(); }
  void CheckRead(const Access& read, const std::string& value);

  World& world_;
  OpenCalls calls_;
  const uint64_t timeout_ms_;
  std::vector<Access> writes_;
};

}  // namespace kindred

#endif  // KINDRED_TESTS_SIM_LOCAL_KEYS_H_
