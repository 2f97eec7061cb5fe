#include "base/shared_bytes.h"

namespace kindred {

void SharedBytes::Share() {
  if (std::string* own = std::get_if<std::string>(&bytes_))
    bytes_ = std::make_shared<const std::string>(std::move(*own));
}

const std::string& SharedBytes::shared() const {
  static const std::string kNothing;
  const Shared& bytes = std::get<Shared>(bytes_);
  return bytes != nullptr ? *bytes : kNothing;
}

}  // namespace kindred
