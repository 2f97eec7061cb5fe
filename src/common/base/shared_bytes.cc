#include "base/shared_bytes.h"

namespace kindred {

void SharedBytes::Share() {
  bytes_ = std::make_shared<const std::string>(std::move(std::get<std::string>(bytes_)));
}

const std::string& SharedBytes::shared() const {
  static const std::string kNothing;
  const Shared& bytes = std::get<Shared>(bytes_);
  return bytes != nullptr ? *bytes : kNothing;
}

}  // namespace kindred
