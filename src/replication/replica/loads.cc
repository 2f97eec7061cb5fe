#include "replica/loads.h"

namespace kindred {

uint64_t Loads::Begin(std::string_view key) {
  Key& loading = keys_[Hash64(key)];
  ++loading.loads;
  return loading.changes;
}

void Loads::OnChange(std::string_view key) {
  if (keys_.empty()) return;
  if (const auto found = keys_.find(Hash64(key)); found != keys_.end()) ++found->second.changes;
}

bool Loads::End(std::string_view key, uint64_t ticket) {
  const auto found = keys_.find(Hash64(key));
  CHECK(found != keys_.end());
  const bool is_current = found->second.changes == ticket;
  if (--found->second.loads == 0) keys_.erase(found);
  return is_current;
}

}  // namespace kindred
