#include "base/shared_bytes.h"

namespace kindred {

void SharedBytes::Share() {
  if (std::string* own = std::get_if<std::string>(&bytes_))
    bytes_ = std::make_shared<std::string>(std::move(*own));
}

std::string SharedBytes::Release(size_t more) && {
  // Unlike use_count(), making a copy orders this thread behind those that have dropped theirs.
  if (const Shared* bytes = std::get_if<Shared>(&bytes_);
      bytes != nullptr && Shared(*bytes).use_count() == 2)
    return std::move(**bytes);
  std::string copy;
  copy.reserve(size() + more);
  copy = str();
  return copy;
}

const std::string& SharedBytes::shared() const {
  static const std::string kNothing;
  const Shared& bytes = std::get<Shared>(bytes_);
  return bytes != nullptr ? *bytes : kNothing;
}

}  // namespace kindred
