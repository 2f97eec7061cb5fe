#ifndef KINDRED_FOLLOW_FINGERPRINT_H_
#define KINDRED_FOLLOW_FINGERPRINT_H_

// Reduces keys to what two servers must agree on, however they encode it. Large values are read in
// pages (follow/page_reader.h). A stream counts with its entries, last id, groups and pending
// entries, but without idle times. One thread.

#include <cstdint>
#include <span>
#include <string>
#include <vector>

#include "absl/container/btree_map.h"
#include "absl/status/statusor.h"
#include "follow/pipeline.h"

namespace kindred {

struct KeyFingerprint {
  // Both leave out what expires until `horizon_ms`, which a server may have removed at any moment.
  bool Outlives(uint64_t horizon_ms) const { return end_ms > horizon_ms; }
  uint64_t ContentAfter(uint64_t horizon_ms) const;

  std::string type;
  int64_t expiry_ms = -1;
  uint64_t content = 0;  // a sum of hashes, so the order of a SCAN does not matter
  absl::btree_map<uint64_t, uint64_t> expiring;  // the same of fields, by their last second
  uint64_t end_ms = 0;  // when it, or the last of its fields, expires; 0: it does not exist
  uint64_t bytes = 0;   // that were read for it
};

// What the older of the two servers can tell.
struct ExpiryDetail {
  bool exact_times = false;  // else only whether a key expires
  bool of_fields = false;
};

absl::StatusOr<std::vector<KeyFingerprint>> FingerprintKeys(RetryingClient& server, int64_t db,
                                                            std::span<const std::string> keys,
                                                            ExpiryDetail detail);

}  // namespace kindred

#endif  // KINDRED_FOLLOW_FINGERPRINT_H_
