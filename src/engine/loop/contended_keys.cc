#include "loop/contended_keys.h"

namespace kindred {

void ContendedKeys::Note(std::string_view record_key, uint64_t now_ms) {
  if (until_ms_.size() >= kKeysMax) until_ms_.clear();
  until_ms_[Hash64(record_key)] = now_ms + kRememberedMs;
}

bool ContendedKeys::Has(std::string_view record_key, uint64_t now_ms) const {
  if (until_ms_.empty()) return false;
  const auto found = until_ms_.find(Hash64(record_key));
  return found != until_ms_.end() && now_ms < found->second;
}

}  // namespace kindred
