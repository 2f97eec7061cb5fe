#include "state/flush_watermarks.h"

#include <algorithm>

#include "state/boot.h"

namespace kindred {

FlushWatermarks::FlushWatermarks(const Deps& deps, const Identity& identity) : deps_(deps) {
  for (uint8_t db = 0; db < Stripe::kDatabases; ++db) {
    flushed_[db] = identity.flushed[db];
    flush_clocks_[db] = identity.life;
    deps_.hints.Flush(db, identity.flushed[db]);
  }
}

FlushWatermarks::FlushedUpTo FlushWatermarks::Flush(uint16_t dbs, uint64_t time, uint64_t now_ms) {
  std::lock_guard flushing(mutex_);
  FlushedUpTo result{0, deps_.store.last_sequence()};
  std::vector<uint8_t> behind;
  for (uint8_t db = 0; db < Stripe::kDatabases; ++db) {
    if (((dbs >> db) & 1) == 0) continue;
    if (time <= flushed(db)) {
      result.clock = std::max(result.clock, flush_clocks_[db]);
    } else {
      behind.push_back(db);
    }
  }
  if (behind.empty()) return result;
  result.has_risen = true;
  std::vector<std::unique_lock<Stripe::Mutex>> locks;
  Stripes& stripes = deps_.stripes;
  locks.reserve(stripes.size());
  for (uint32_t i = 0; i < stripes.size(); ++i) locks.emplace_back(stripes[i].mutex());
  const uint64_t clock = deps_.clock.last();
  deps_.clock.Hear(time, now_ms);
  for (uint8_t db : behind) {
    // Durable before anything shows it: the stripes' batches are queued behind it. And no slot
    // is counted between it and their flushes.
    result.after = deps_.store.Commit(FlushedBatch(db, time));
    flush_clocks_[db] = clock;
    for (uint32_t i = 0; i < stripes.size(); ++i) {
      result.after = std::max(result.after, stripes[i].Flush(db, time));
    }
    flushed_[db].store(time, std::memory_order_release);
    deps_.hints.Flush(db, time);
  }
  flushes_.fetch_add(1, std::memory_order_release);
  result.clock = std::max(result.clock, clock);
  return result;
}

void FlushWatermarks::Learn(uint8_t db, uint64_t time, const Turn& turn) {
  if (db >= Stripe::kDatabases || time <= flushed(db)) return;
  if (!deps_.clock.MayHear(time, turn.now_ms)) return;
  if (Flush(static_cast<uint16_t>(1u << db), time, turn.now_ms).has_risen)
    deps_.events.ForgetCopies(turn);
}

std::vector<uint64_t> FlushWatermarks::flushed() const {
  std::vector<uint64_t> all(Stripe::kDatabases);
  for (uint8_t db = 0; db < Stripe::kDatabases; ++db) all[db] = flushed(db);
  return all;
}

}  // namespace kindred
