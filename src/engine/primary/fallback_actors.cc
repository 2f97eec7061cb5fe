#include "primary/fallback_actors.h"

namespace kindred {

Dot FallbackActors::Rename(const Dot& own, const std::string& record_key, const Context& kept) {
  if (last_.size() >= kKeysMax) last_.clear();
  Dot& last = last_[record_key];
  // The upper half names the node.
  const auto other_life = static_cast<uint32_t>(Hash64(record_key, own.time) | 1);
  if (last.time == 0 || !kept.Covers(last)) last.actor = own.actor ^ other_life;
  last.time = own.time;
  return last;
}

}  // namespace kindred
