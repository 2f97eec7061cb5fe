#include "state/flush_watermarks.h"

#include <algorithm>
#include <utility>

#include "state/boot.h"

namespace kindred {

FlushWatermarks::FlushWatermarks(const Deps& deps, const Identity& identity) : deps_(deps) {
  for (uint8_t db = 0; db < Stripe::kDatabases; ++db) {
    flushed_[db] = identity.flushed[db];
    flush_clocks_[db] = identity.life;
    deps_.hints.Flush(db, identity.flushed[db]);
  }
}

FlushWatermarks::FlushedUpTo FlushWatermarks::Flush(uint16_t dbs, std::optional<uint64_t> time,
                                                    uint64_t now_ms) {
  std::lock_guard flushing(mutex_);
  FlushedUpTo result{0, deps_.store.last_sequence()};
  std::vector<uint8_t> behind;
  for (uint8_t db = 0; db < Stripe::kDatabases; ++db) {
    if (((dbs >> db) & 1) == 0) continue;
    if (!time.has_value() || *time > flushed(db)) {
      behind.push_back(db);
    } else {
      // A later flush may have ended what this one would have missed.
      const uint64_t clock = flush_clocks_[db];
      result.clock = std::max(result.clock, clock <= flushed(db) ? std::min(clock, *time) : clock);
    }
  }
  if (behind.empty()) return result;
  result.has_risen = true;
  std::vector<std::unique_lock<Stripe::Mutex>> locks;
  Stripes& stripes = deps_.stripes;
  locks.reserve(stripes.size());
  for (uint32_t i = 0; i < stripes.size(); ++i) locks.emplace_back(stripes[i].mutex());
  const uint64_t clock = deps_.clock.last();
  const uint64_t watermark = time.has_value() ? *time : deps_.clock.Name(now_ms);
  deps_.clock.Hear(watermark, now_ms);
  // Before the long part, during which a hold may lapse.
  for (uint8_t db : behind) {
    flush_clocks_[db] = deps_.holds.LatestOf(db).value_or(clock);
    result.clock = std::max(result.clock, flush_clocks_[db]);
    counts_[db] = count() + 1;
  }
  for (uint8_t db : behind) {
    // Durable before anything shows it: the stripes' batches are queued behind it. And no slot
    // is counted between it and their flushes.
    result.after = deps_.store.Commit(FlushedBatch(db, watermark));
    for (uint32_t i = 0; i < stripes.size(); ++i) {
      result.after = std::max(result.after, stripes[i].Flush(db, watermark));
    }
    flushed_[db].store(watermark, std::memory_order_release);
    deps_.hints.Flush(db, watermark);
  }
  flushes_.fetch_add(1, std::memory_order_release);
  return result;
}

// In this order, because a hold ends after its flush.
uint16_t FlushWatermarks::HeldOrFlushedSince(uint32_t count) const {
  uint16_t dbs = held_dbs();
  for (uint8_t db = 0; db < Stripe::kDatabases; ++db) {
    if (counts_[db] > count) dbs |= BitOfDb(db);
  }
  return dbs;
}

void FlushWatermarks::Learn(uint8_t db, uint64_t time, const Turn& turn) {
  if (db >= Stripe::kDatabases || time <= flushed(db)) return;
  if (!deps_.clock.MayHear(time, turn.now_ms)) return;
  if (Flush(static_cast<uint16_t>(1u << db), time, turn.now_ms).has_risen)
    deps_.events.ForgetCopies(turn);
}

void FlushWatermarks::NoteReceived(uint16_t dbs, uint64_t watermark, uint64_t since_ms) {
  std::lock_guard lock(mutex_);
  for (uint8_t db = 0; db < Stripe::kDatabases; ++db) {
    if ((dbs & BitOfDb(db)) != 0 && watermark > received_[db].watermark)
      received_[db] = {watermark, since_ms};
  }
}

bool FlushWatermarks::HasReceived(uint8_t db, uint64_t watermark, uint64_t since_ms) {
  std::lock_guard lock(mutex_);
  return watermark <= received_[db].watermark && received_[db].since_ms < since_ms;
}

std::vector<uint64_t> FlushWatermarks::flushed() const {
  std::vector<uint64_t> all(Stripe::kDatabases);
  for (uint8_t db = 0; db < Stripe::kDatabases; ++db) all[db] = flushed(db);
  return all;
}

}  // namespace kindred
