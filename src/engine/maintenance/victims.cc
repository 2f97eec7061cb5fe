#include "maintenance/victims.h"

#include <algorithm>
#include <functional>
#include <mutex>
#include <utility>

#include "base/bytes.h"
#include "command/run_command.h"
#include "store/keys.h"

namespace kindred {
namespace {

constexpr uint64_t kFreshMs = 1000;       // then what is at hand may have been used again
constexpr size_t kInMemoryMax = 100'000;  // entries of a stripe, whose lock is held meanwhile
constexpr uint64_t kPlanMs = 1000;
constexpr uint32_t kPageMin = 50;  // entries
constexpr uint32_t kPageMax = 1000;
constexpr size_t kBatchKeysMin = 200;
constexpr size_t kBatchKeysMax = 5000;
constexpr size_t kBatchBytesMax = 1 << 20;  // of the keys' names
constexpr uint64_t kPollMs = 250;
// Neighbours in the expiry column are of similar age, which makes a worse sample. LRU and LFU read
// it only if less than one key in so many expires.
constexpr size_t kKeysPerVolatileMax = 8;
constexpr uint64_t kRestMs = 100;  // where there is nothing that may go
constexpr uint64_t kFromStartMs = 100;
constexpr uint64_t kLookForHiddenMs = 1000;

bool MayGo(const Version* newest, bool only_volatile) {
  return newest != nullptr && (!only_volatile || newest->expires_ms != kNever);
}

// The pages of collections are the rest of their slot, and may be far more than its keys.
std::string NextKeyBehind(const Page& records) {
  const auto next = SplitRecordKey(records.next);
  if (!next.has_value() || !IsPageDb(next->db)) return records.next;
  return RecordKeyOf({static_cast<uint16_t>(next->slot + 1), 0, 0, {}});
}

}  // namespace

Victims::Victims(const Deps& deps, uint64_t seed, Waits::Then on_progress)
    : deps_(deps),
      on_progress_(std::move(on_progress)),
      random_(seed),
      pages_(deps.waits, nullptr,
             [this](Page&& page, const Turn& turn) {
               OnScanned(page, turn);
               on_progress_(turn);
             }),
      hidden_pages_(deps.waits, nullptr, [this](Page&& page, const Turn& turn) {
        TakeHidden(page, turn);
        on_progress_(turn);
      }) {}

void Victims::Set(const EvictionSettings& settings) {
  settings_ = settings;
  pages_.Discard();
  planned_until_ms_ = rest_until_ms_ = 0;
  next_key_.clear();
  at_hand_.clear();
  seen_.clear();
  polled_.clear();
  ++polls_;
  has_found_ = finds_nothing_ = false;
}

Victims::KeyCount Victims::CountKeys(const Stripe& stripe) const {
  const Counts& counts = stripe.counts();
  return {.all = counts.total_keys(),
          .eligible = settings_.only_volatile ? counts.total_with_expiry() : counts.total_keys()};
}

Victims::KeyCount Victims::CountKeys() const {
  KeyCount total;
  for (uint32_t i = 0; i < deps_.stripes.size(); ++i) {
    std::lock_guard lock(deps_.stripes[i].mutex());
    const KeyCount count = CountKeys(deps_.stripes[i]);
    total.all += count.all;
    total.eligible += count.eligible;
  }
  return total;
}

bool Victims::Find(size_t wanted, const Turn& turn) {
  if (turn.now_ms >= found_ms_ + kFreshMs) at_hand_.clear();
  if (!at_hand_.empty()) return true;
  if (pages_.is_reading() || !polled_.empty()) return false;
  if (hidden_pages_.MayRead(turn)) {
    hidden_pages_.Read(
        {.after = deps_.store.durable(), .from = next_hidden_key_, .entries_max = kPageMax}, turn);
  }
  if (hidden_pages_.is_reading() || turn.now_ms < rest_until_ms_) return false;
  if (turn.now_ms >= seen_ms_ + kFreshMs) seen_.clear();
  PlanWalk(turn);
  batch_keys_ = wanted;
  if (settings_.GoesByUse()) {
    batch_keys_ = std::clamp(wanted * settings_.samples, kBatchKeysMin, kBatchKeysMax);
  }
  if (seen_.size() >= batch_keys_ || (!reads_disk_ && SampleCache(turn))) {
    Choose(turn);
  } else {
    ReadPage(turn);
  }
  return !at_hand_.empty();
}

std::vector<Victims::Key> Victims::Take(size_t count) {
  std::vector<Key> taken;
  for (; taken.size() < count && !at_hand_.empty(); at_hand_.pop_back())
    taken.push_back(std::move(at_hand_.back()));
  return taken;
}

void Victims::PlanWalk(const Turn& turn) {
  if (turn.now_ms < planned_until_ms_) return;
  planned_until_ms_ = turn.now_ms + kPlanMs;
  const KeyCount keys = CountKeys();
  eligible_keys_ = keys.eligible;
  reads_disk_ = !settings_.GoesByUse();
  const bool reads_expiry =
      settings_.only_volatile && (reads_disk_ || keys.eligible * kKeysPerVolatileMax < keys.all);
  if (std::exchange(reads_expiry_, reads_expiry) != reads_expiry) next_key_.clear();
  if (!settings_.GoesByUse() || !std::exchange(jumps_, false)) return;
  next_stripe_ = random_.Below(deps_.stripes.size());
  if (reads_expiry_ || !has_found_) return;  // only a whole walk shows that there is nothing
  next_key_ = RecordKeyOf({static_cast<uint16_t>(random_.Below(kSlots)), 0, 0, {}});
}

// --- in memory

// False: the disk has to be read.
bool Victims::SampleCache(const Turn& turn) {
  for (uint32_t i = 0; i < deps_.stripes.size() && seen_.size() < batch_keys_; ++i) {
    Stripe& stripe = deps_.stripes[next_stripe_++ % deps_.stripes.size()];
    std::lock_guard lock(stripe.mutex());
    reads_disk_ = !SampleStripe(stripe, turn);
    if (reads_disk_) return false;
  }
  seen_ms_ = turn.now_ms;
  return !seen_.empty();
}

// False: too many of its keys are not cached, and these are likely to be the least used.
bool Victims::SampleStripe(const Stripe& stripe, const Turn& turn) {
  const RecordCache& cache = stripe.cache();
  const size_t keys = CountKeys(stripe).eligible, enough = keys - keys / 20;
  if (keys == 0) return true;
  if (cache.size() < enough || cache.size() > kInMemoryMax) return false;
  const size_t before = seen_.size();
  CachedRecord opened{std::string_view()};
  size_t cached = 0;
  // Only the last ones are polled if few keys have to go, so each time others are the last.
  size_t place = random_.Below(cache.places());
  for (size_t i = 0; i < cache.places(); ++i) {
    if (++place == cache.places()) place = 0;
    const CachedRecord* entry = cache.At(place, &opened);
    if (entry == nullptr || FlaggedDbOf(entry->key()) >= kDatabases) continue;
    // The stripe counts a key from when it is logged until it is swept.
    const Record& record = entry->logged != nullptr ? *entry->logged : entry->record;
    if (!MayGo(NewestLive(record, 0), settings_.only_volatile)) continue;
    ++cached;
    if (NewestLive(record, turn.expiry_ms()) != nullptr)
      seen_.push_back({std::string(entry->key()), KeptBytesOf(*entry)});
  }
  if (cached < enough) seen_.resize(before);
  return cached >= enough;
}

// --- on the disk

// The next page; behind the last one comes the first.
void Victims::ReadPage(const Turn& turn) {
  // Meanwhile keys may have come that expire sooner.
  if (settings_.by == By::kExpiry && turn.now_ms >= from_start_ms_) next_key_.clear();
  if (next_key_.empty()) {
    has_found_ = false;
    from_start_ms_ = turn.now_ms + kFromStartMs;
    if (reads_expiry_) next_key_ = ExpiryKey(turn.expiry_ms() + 1, {});
  }
  pages_.Read(
      {.after = deps_.store.durable(),
       .expiry = reads_expiry_,
       .from = next_key_,
       .entries_max = static_cast<uint32_t>(std::clamp<size_t>(batch_keys_, kPageMin, kPageMax))},
      turn);
}

void Victims::OnScanned(const Page& page, const Turn& turn) {
  for (const Entry& entry : page) {
    const auto expiry = reads_expiry_ ? SplitExpiryKey(entry.key) : std::nullopt;
    SampleStored(expiry.has_value() ? expiry->record_key : entry.key, entry.value, turn);
  }
  next_key_ = reads_expiry_ ? page.next : NextKeyBehind(page);
  const bool is_last = next_key_.empty();
  if (is_last) {
    finds_nothing_ = !has_found_;
    if (finds_nothing_) rest_until_ms_ = turn.now_ms + kRestMs;
  }
  seen_ms_ = turn.now_ms;
  // A few keys at the end of a walk are no sample, unless there are hardly more.
  const bool is_all = is_last && (finds_nothing_ || 2 * seen_.size() >= eligible_keys_);
  if (!seen_.empty() && (!settings_.GoesByUse() || is_all || seen_.size() >= batch_keys_))
    Choose(turn);
}

// Nothing unless it is a client's key of which this node is a replica.
std::optional<RecordHeader> Victims::HeaderOf(std::string_view record_key, const std::string& bytes,
                                              const Turn& turn) const {
  std::optional<RecordHeader> header = RecordHeader::Decode(bytes);
  if (!SplitRecordKey(record_key).has_value() || !header.has_value()) return {};
  if (FlaggedDbOf(record_key) >= kDatabases) return {};  // also a page: it goes with its owner
  if (!turn.view->IsReplica(turn.view->VnodeOfRecordKey(record_key))) return {};
  header->DropUpTo(deps_.flushes.flushed(DbOf(record_key)));
  return header;
}

void Victims::SampleStored(std::string_view record_key, const std::string& bytes,
                           const Turn& turn) {
  const std::optional<RecordHeader> header = HeaderOf(record_key, bytes, turn);
  if (!header.has_value()) return;
  if (!MayGo(NewestLive(header->outline(), turn.expiry_ms()), settings_.only_volatile) &&
      !HasHiddenSibling(header->outline(), turn.expiry_ms()))
    return;
  seen_.push_back({std::string(record_key), KeptBytesOf(record_key, *header)});
  has_found_ = true;
  finds_nothing_ = false;
}

void Victims::TakeHidden(const Page& page, const Turn& turn) {
  for (const Entry& entry : page) {
    const std::optional<RecordHeader> header = HeaderOf(entry.key, entry.value, turn);
    if (header.has_value() && HasHiddenSibling(header->outline(), turn.expiry_ms()))
      at_hand_.push_back({entry.key, KeptBytesOf(entry.key, *header)});
  }
  found_ms_ = turn.now_ms;
  finds_nothing_ = finds_nothing_ && at_hand_.empty();
  next_hidden_key_ = NextKeyBehind(page);
  if (at_hand_.empty() || next_hidden_key_.empty())
    hidden_pages_.RestUntil(turn.now_ms + kLookForHiddenMs);
}

// --- the choice

// REQUIRES: !seen_.empty()
void Victims::Choose(const Turn& turn) {
  finds_nothing_ = false;
  const bool takes_all = !settings_.GoesByUse() || seen_.size() < 2 * batch_keys_;
  const size_t left = takes_all ? 0 : seen_.size() - batch_keys_;
  std::vector<Key> batch;
  size_t bytes = 0, name_bytes = 0;
  do {
    bytes += seen_.back().bytes;
    name_bytes += seen_.back().record_key.size();
    batch.push_back(std::move(seen_.back()));
    seen_.pop_back();
  } while (seen_.size() > left && (name_bytes < kBatchBytesMax || !settings_.GoesByUse()));
  mean_bytes_ = std::max<size_t>(bytes / batch.size(), 1);
  if (!settings_.GoesByUse()) {
    at_hand_ = std::move(batch);
    found_ms_ = turn.now_ms;
    return;
  }
  std::vector<std::string> keys(batch.size());
  std::ranges::transform(batch, keys.begin(), &Key::record_key);
  polled_ = std::move(batch);
  const auto hear = [this, poll = ++polls_](std::vector<KeyUsage> usages, const Turn& later) {
    if (poll != polls_) return;
    OnPolled(usages, later);
    if (!is_choosing_) on_progress_(later);
  };
  is_choosing_ = true;
  deps_.uses.Poll(std::move(keys), kPollMs, hear, turn);
  is_choosing_ = false;
}

void Victims::OnPolled(const std::vector<KeyUsage>& usages, const Turn& turn) {
  std::vector<std::pair<uint64_t, size_t>> ranks(usages.size());
  for (size_t i = 0; i < usages.size(); ++i)
    ranks[i] = {usages[i].Rank(settings_.by == By::kFrequency), i};
  const size_t count = std::max<size_t>(ranks.size() / settings_.samples, 1);
  std::ranges::nth_element(ranks, ranks.begin() + static_cast<ptrdiff_t>(count));
  ranks.resize(count);
  std::ranges::sort(ranks, std::greater());
  for (const auto& [rank, index] : ranks) at_hand_.push_back(std::move(polled_[index]));
  polled_.clear();
  found_ms_ = turn.now_ms;
}

}  // namespace kindred
