// The phi-accrual failure detector (Hayashibara, Défago, Yared and Katayama, 2004). It learns the
// intervals between a node's heartbeats, which it takes to be normally distributed. *Phi* says how
// unlikely the present silence is: 1 is one in ten, 8 one in a hundred million. The time to detect
// a failure thus adapts to the network.
//
// Plain state.
#ifndef KINDRED_MEMBERSHIP_ARRIVAL_TIMES_H_
#define KINDRED_MEMBERSHIP_ARRIVAL_TIMES_H_

#include <cstdint>

namespace kindred {

class ArrivalTimes {
 public:
  // `interval_ms`: how far apart they are expected at first. The node may have been heard now.
  ArrivalTimes(uint64_t interval_ms, uint64_t now_ms);

  void OnHeartbeat(uint64_t now_ms);
  double Phi(uint64_t now_ms) const;
  uint64_t last_ms() const { return last_ms_; }

 private:
  double floor_ms_ = 0;  // pauses differ by at least so much, whatever has been seen
  double mean_ms_ = 0;
  double variance_ = 0;
  uint32_t pauses_ = 0;  // that the two tell of; of more only the latest count
  uint64_t last_ms_ = 0;
};

}  // namespace kindred

#endif  // KINDRED_MEMBERSHIP_ARRIVAL_TIMES_H_
