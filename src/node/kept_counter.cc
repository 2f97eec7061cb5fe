#include "node/kept_counter.h"

#include <algorithm>
#include <mutex>
#include <utility>
#include <vector>

#include "node/shared.h"
#include "replica/stored_entries.h"
#include "store/keys.h"

namespace kindred {
namespace {

constexpr uint32_t kCountPageEntries = 1000;
constexpr size_t kCountBytesPerMs = 256u << 10;  // that are read of the disk, and records
constexpr size_t kCountEntriesPerMs = 300;       // that are looked at: a fifth of the loop's time

size_t BytesOf(const Entry& entry, const Shared& shared) {
  Record record = RecordOfEntry(entry);
  return KeptBytesOf(entry.key, DropUpTo(std::move(record), shared.flushed(DbOf(entry.key))));
}

}  // namespace

void KeptCounter::OnTick(bool wanted, const Turn& turn) {
  if (is_reading_) return;  // what is read is of no use to another walk
  if (is_begun_ != wanted) {
    for (uint32_t index = 0; index < shared_.stripes(); ++index) {
      Stripe& stripe = shared_.stripe(index).stripe;
      std::lock_guard lock(stripe.mutex());
      wanted ? stripe.kept().Begin() : stripe.kept().Stop();
    }
    is_begun_ = wanted;
    is_counted_ = false;
    next_key_.clear();
    read_at_ms_ = 0;
  }
  if (is_begun_ && !is_counted_ && turn.now_ms >= read_at_ms_) ReadPage(turn);
}

void KeptCounter::ReadPage(const Turn& turn) {
  is_reading_ = true;
  turn.out->scans.push_back(
      {kTicket, shared_.last_sequence(), false, next_key_, {}, kCountPageEntries});
}

void KeptCounter::OnScanned(const Page& page, const Turn& turn) {
  is_reading_ = false;
  if (!is_begun_) return;
  std::vector<std::vector<std::pair<uint8_t, size_t>>> by_stripe(shared_.stripes());
  size_t bytes = 0;
  for (const Entry& entry : page) {
    if (DbOf(entry.key) == kOwnDatabase) continue;
    const uint32_t vnode = turn.view->topology().VnodeOf(SplitRecordKey(entry.key)->slot);
    by_stripe[shared_.StripeOf(vnode)].emplace_back(DbOf(entry.key), BytesOf(entry, shared_));
    bytes += entry.key.size() + entry.value.size();
  }
  for (uint32_t index = 0; index < shared_.stripes(); ++index) {
    Stripe& stripe = shared_.stripe(index).stripe;
    std::lock_guard lock(stripe.mutex());
    for (const auto& [db, of_record] : by_stripe[index]) stripe.kept().Count(db, of_record);
    stripe.kept().Pass(page.next);
  }
  is_counted_ = page.next.empty();
  next_key_ = page.next;
  read_at_ms_ = turn.now_ms + std::max(bytes / kCountBytesPerMs, page.size() / kCountEntriesPerMs);
}

uint64_t TotalKeptBytes(Shared& shared) {
  uint64_t total = 0;
  for (uint32_t index = 0; index < shared.stripes(); ++index) {
    total += shared.stripe(index).stripe.kept().total();
  }
  return total;
}

}  // namespace kindred
