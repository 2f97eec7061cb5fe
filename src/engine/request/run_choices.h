// What a command on collections has chosen freely. Its next run chooses the same, or it would want
// other pages each time.
//
// A plain value.
#ifndef KINDRED_REQUEST_RUN_CHOICES_H_
#define KINDRED_REQUEST_RUN_CHOICES_H_

#include <cstdint>
#include <vector>

#include "causal/dot.h"

namespace kindred {

struct RunChoices {
  uint64_t seed = 0;            // of its random numbers
  std::vector<Dot> trees = {};  // that it has named, in that order
};

}  // namespace kindred

#endif  // KINDRED_REQUEST_RUN_CHOICES_H_
