// Prints the table of costs in docs/benchmarks/scaling.md.
#include <cstdio>
#include <vector>

#include "tests/sim/costs.h"

int main() {
  std::vector<std::vector<kindred::Cost>> columns;
  for (const size_t nodes : {3, 10, 30, 100}) columns.push_back(kindred::MeasureCosts(nodes));
  std::printf("| | 3 nodes | 10 | 30 | 100 |\n| --- | ---: | ---: | ---: | ---: |\n");
  for (size_t row = 0; row < columns[0].size(); ++row) {
    std::printf("| %s |", columns[0][row].name.c_str());
    for (const auto& costs : columns)
      std::printf(" %.1f / %.0f / %.1f |", costs[row].messages, costs[row].bytes, costs[row].syncs);
    std::printf("\n");
  }
}
