#include "primary/primaries.h"

namespace kindred {

Primaries::Primaries(const PrimaryParts& parts) : parts_(parts) {
  for (uint32_t index = 0; index < parts_.stripes.size(); ++index) {
    primaries_.push_back(std::make_unique<Primary>(parts_.stripes[index], parts_, index));
  }
}

}  // namespace kindred
