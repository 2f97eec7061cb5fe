// What operations cost in a simulated cluster of a given size with three replicas. Every node
// gets the same rate of commands, on random keys with values of 100 bytes.
#ifndef KINDRED_TESTS_SIM_COSTS_H_
#define KINDRED_TESTS_SIM_COSTS_H_

#include <cstddef>
#include <string>
#include <vector>

namespace kindred {

struct Cost {
  std::string name;
  // Of all nodes for one operation, with what follows it; when idle, of one node in a second.
  double messages = 0;
  double bytes = 0;
  double syncs = 0;
};

// The first is "idle".
std::vector<Cost> MeasureCosts(size_t nodes);

}  // namespace kindred

#endif  // KINDRED_TESTS_SIM_COSTS_H_
