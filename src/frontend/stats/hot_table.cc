#include "stats/hot_table.h"

#include <algorithm>
#include <cmath>

#include "base/hash.h"
#include "stats/command_log.h"

namespace kindred {

void HotTable::Add(const Use& use, uint64_t now_ms) {
  Fade(now_ms);
  const uint64_t hash = Hash64(use.key, use.db);
  const auto found = by_hash_.find(hash);
  const size_t place = found != by_hash_.end() ? found->second : MakePlace(use, hash);
  counts_[place] += use.times;
  if (use.writes) places_[place].writes += use.times;
}

size_t HotTable::MakePlace(const Use& use, uint64_t hash) {
  size_t place = places_.size();
  if (place < kKeysMax) {
    places_.emplace_back();
    counts_.push_back(0);
  } else {
    place = static_cast<size_t>(std::ranges::min_element(counts_) - counts_.begin());
    by_hash_.erase(places_[place].key.hash);
  }
  by_hash_[hash] = place;
  places_[place] = {.key = {Shortened(use.key, kKeyBytesMax), hash, use.db, use.slot},
                    .inherited = counts_[place]};
  return place;
}

// Once a second: so it costs nothing, and nobody sees the jumps.
void HotTable::Fade(uint64_t now_ms) {
  const uint64_t seconds = (now_ms - std::min(now_ms, faded_ms_)) / 1000;
  if (seconds == 0) return;
  faded_ms_ += seconds * 1000;
  const double left = std::exp(-static_cast<double>(seconds) / kFadeSeconds);
  for (size_t i = 0; i < places_.size(); ++i) {
    counts_[i] *= left;
    places_[i].inherited *= left;
    places_[i].writes *= left;
  }
}

std::vector<HotKey> HotTable::Keys(uint64_t now_ms) {
  Fade(now_ms);
  std::vector<HotKey> keys;
  for (size_t i = 0; i < places_.size(); ++i) {
    HotKey& key = keys.emplace_back(places_[i].key);
    key.per_s = (counts_[i] - places_[i].inherited) / kFadeSeconds;
    key.writes_per_s = places_[i].writes / kFadeSeconds;
  }
  return keys;
}

}  // namespace kindred
