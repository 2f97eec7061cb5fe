// Counts how much data this node keeps, once there is a limit to it: a walk over all records, page
// by page, so that clients have the disk, too. Behind it each stripe knows of its own changes
// (replica/kept_bytes.h).
//
// Owned by loop 0's Evictor.
#ifndef KINDRED_NODE_KEPT_COUNTER_H_
#define KINDRED_NODE_KEPT_COUNTER_H_

#include <cstdint>
#include <string>

#include "node/operation.h"
#include "store/store.h"

namespace kindred {

class Shared;

// Of all stripes, as far as they have been counted. Any thread.
uint64_t TotalKeptBytes(Shared& shared);

class KeptCounter {
 public:
  explicit KeptCounter(Shared& shared) : shared_(shared) {}

  // `wanted`: somebody has to know.
  void OnTick(bool wanted, const Turn& turn);
  void OnScanned(const Page& page, const Turn& turn);
  // The estimate has turned out to be wrong.
  void CountAnew() { is_begun_ = false; }

  bool is_counted() const { return is_begun_ && is_counted_; }

  static constexpr uint64_t kTicket = 5;  // of its scans

 private:
  void ReadPage(const Turn& turn);

  Shared& shared_;
  bool is_begun_ = false;
  bool is_counted_ = false;
  bool is_reading_ = false;
  std::string next_key_;
  uint64_t read_at_ms_ = 0;  // the next page
};

}  // namespace kindred

#endif  // KINDRED_NODE_KEPT_COUNTER_H_
