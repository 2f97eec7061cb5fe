#include "maintenance/victims.h"

#include <algorithm>
#include <mutex>
#include <utility>

#include "base/bytes.h"
#include "store/keys.h"

namespace kindred {
namespace {

constexpr uint64_t kFreshMs = 1000;       // then what is at hand may have been used again
constexpr size_t kInMemoryMax = 100'000;  // entries of a stripe, whose lock is held meanwhile
constexpr uint64_t kOnDiskMs = 1000;
constexpr uint32_t kPageMin = 50;  // entries
constexpr uint32_t kPageMax = 1000;
constexpr size_t kChoiceMin = 5;   // times the samples are seen before some are chosen
constexpr uint64_t kRestMs = 100;  // where there is nothing that may go
constexpr uint64_t kFromStartMs = 100;

// How many of a stripe's keys could go.
int64_t CountOf(const Stripe& stripe, bool only_volatile) {
  int64_t keys = 0;
  for (const auto& [where, number] : stripe.counts().all()) {
    keys += only_volatile ? number.with_expiry : number.keys;
  }
  return keys;
}

bool MayGo(const Version* newest, bool only_volatile) {
  return newest != nullptr && (!only_volatile || newest->expires_ms != kNever);
}

}  // namespace

KeyUses::By CountedBy(EvictionSettings::By by) {
  if (by == EvictionSettings::By::kNothing) return KeyUses::By::kNothing;
  return by == EvictionSettings::By::kFrequency ? KeyUses::By::kFrequency : KeyUses::By::kTime;
}

Victims::Victims(const Deps& deps, Waits::Then on_page)
    : deps_(deps),
      pages_(deps.waits, nullptr,
             [this, on_page = std::move(on_page)](Page&& page, const Turn& turn) {
               OnScanned(page, turn);
               on_page(turn);
             }) {}

void Victims::Set(const EvictionSettings& settings) {
  settings_ = settings;
  pages_.Discard();
  on_disk_until_ms_ = rest_until_ms_ = 0;
  next_key_.clear();
  at_hand_.clear();
  seen_.clear();
  has_found_ = finds_nothing_ = false;
}

uint32_t Victims::WorthOf(const std::string& record_key, By by, const Turn& turn) const {
  Stripe& stripe = deps_.stripes.OfVnode(turn.view->VnodeOfRecordKey(record_key));
  std::lock_guard lock(stripe.mutex());
  const auto use = stripe.cache().UseOf(record_key);
  const bool is_known = use.has_value() && stripe.uses().by() == CountedBy(by);
  return is_known ? stripe.uses().WorthOf(*use) : 0;
}

void Victims::Heed(const std::string& record_key, uint32_t worth, const Turn& turn) {
  Stripe& stripe = deps_.stripes.OfVnode(turn.view->VnodeOfRecordKey(record_key));
  std::lock_guard lock(stripe.mutex());
  if (!stripe.cache().UseOf(record_key).has_value()) return;
  stripe.Find(record_key)->use = stripe.uses().UseOf(worth);
}

bool Victims::Find(size_t wanted, const Turn& turn) {
  if (turn.now_ms >= found_ms_ + kFreshMs) at_hand_.clear();
  if (!at_hand_.empty()) return true;
  if (pages_.is_reading() || turn.now_ms < rest_until_ms_) return false;
  if (GoesByUse() && turn.now_ms >= on_disk_until_ms_ && FindInMemory(turn)) return true;
  ReadPage(wanted, turn);
  return false;
}

// What has been used since it was found stays.
std::vector<Victims::Key> Victims::Take(size_t count, const Turn& turn) {
  std::vector<Key> taken;
  for (; taken.size() < count && !at_hand_.empty(); at_hand_.pop_back()) {
    Key& key = at_hand_.back();
    if (GoesByUse() && WorthOf(key.record_key, settings_.by, turn) > key.worth) continue;
    taken.push_back(std::move(key));
  }
  return taken;
}

// --- in memory

bool Victims::FindInMemory(const Turn& turn) {
  for (uint32_t i = 0; i < deps_.stripes.size() && turn.now_ms >= on_disk_until_ms_; ++i) {
    Stripe& stripe = deps_.stripes[next_stripe_++ % deps_.stripes.size()];
    std::lock_guard lock(stripe.mutex());
    if (FindInStripe(stripe, turn)) return true;
  }
  return false;
}

bool Victims::FindInStripe(Stripe& stripe, const Turn& turn) {
  struct Candidate {
    uint32_t worth;
    size_t place;
  };
  const RecordCache& cache = stripe.cache();
  CachedRecord opened{std::string_view()};
  const auto keys =
      static_cast<size_t>(std::max<int64_t>(CountOf(stripe, settings_.only_volatile), 0));
  if (keys == 0) return false;
  std::vector<Candidate> candidates;
  const auto enough = [keys](size_t in_memory) { return in_memory >= keys - keys / 5; };
  if (enough(cache.size()) && cache.size() <= kInMemoryMax) {
    for (size_t place = 0; place < cache.places(); ++place) {
      const CachedRecord* entry = cache.At(place, &opened);
      if (entry == nullptr) continue;
      if (FlaggedDbOf(entry->key()) >= kDatabases) continue;
      if (!MayGo(NewestLive(entry->record, turn.time_ms), settings_.only_volatile)) continue;
      candidates.push_back({stripe.uses().WorthOf(entry->use), place});
    }
  }
  if (!enough(candidates.size())) {
    on_disk_until_ms_ = turn.now_ms + kOnDiskMs;
    return false;
  }
  const size_t count = std::min(candidates.size() / settings_.samples + 1, candidates.size());
  const auto rank = [](const Candidate& each) { return std::pair(each.worth, each.place); };
  std::ranges::nth_element(candidates, candidates.begin() + static_cast<ptrdiff_t>(count), {},
                           rank);
  candidates.resize(count);
  std::ranges::sort(candidates, {}, rank);
  size_t bytes = 0;
  for (size_t i = count; i-- > 0;) {
    const CachedRecord& entry = *cache.At(candidates[i].place, &opened);
    at_hand_.push_back(
        {std::string(entry.key()), KeptBytesOf(entry.key(), entry.record), candidates[i].worth});
    bytes += at_hand_.back().bytes;
  }
  mean_bytes_ = std::max<size_t>(bytes / count, 1);
  found_ms_ = turn.now_ms;
  finds_nothing_ = false;
  return true;
}

// --- on the disk

// The next page; behind the last one comes the first.
void Victims::ReadPage(size_t wanted, const Turn& turn) {
  // Meanwhile keys may have come that expire sooner.
  if (settings_.by == By::kExpiry && turn.now_ms >= from_start_ms_) next_key_.clear();
  if (next_key_.empty()) {
    has_found_ = false;
    from_start_ms_ = turn.now_ms + kFromStartMs;
    if (settings_.only_volatile) next_key_ = ExpiryKey(turn.time_ms + 1, {});
  }
  const size_t entries = GoesByUse() ? wanted * settings_.samples : wanted;
  pages_.Read(
      {.after = deps_.store.durable(),
       .expiry = settings_.only_volatile,
       .from = next_key_,
       .entries_max = static_cast<uint32_t>(std::clamp<size_t>(entries, kPageMin, kPageMax))},
      turn);
}

void Victims::OnScanned(const Page& page, const Turn& turn) {
  for (const Entry& entry : page) {
    const auto expiry = settings_.only_volatile ? SplitExpiryKey(entry.key) : std::nullopt;
    LookAt(expiry.has_value() ? expiry->record_key : entry.key, entry.value, turn);
  }
  next_key_ = page.next;
  // The pages of collections are the rest of their slot, and may be far more than its keys.
  if (const auto next = SplitRecordKey(next_key_);
      !settings_.only_volatile && next.has_value() && IsPageDb(next->db)) {
    next_key_ = RecordKeyOf({static_cast<uint16_t>(next->slot + 1), 0, 0, {}});
  }
  const bool is_last = next_key_.empty();
  if (is_last) {
    finds_nothing_ = !has_found_;
    if (finds_nothing_) rest_until_ms_ = turn.now_ms + kRestMs;
  }
  const size_t enough = GoesByUse() ? kChoiceMin * settings_.samples : 1;
  if (!seen_.empty() && (is_last || seen_.size() >= enough)) Choose(turn);
}

void Victims::LookAt(std::string_view record_key, const std::string& bytes, const Turn& turn) {
  std::optional<RecordHeader> header = RecordHeader::Decode(bytes);
  if (!SplitRecordKey(record_key).has_value() || !header.has_value()) return;
  if (FlaggedDbOf(record_key) >= kDatabases) return;  // also a page: it goes with its owner
  header->DropUpTo(deps_.flushes.flushed(DbOf(record_key)));
  if (!MayGo(NewestLive(header->outline(), turn.time_ms), settings_.only_volatile)) return;

  Key key{std::string(record_key), KeptBytesOf(record_key, *header), 0};
  if (!turn.view->IsReplica(turn.view->VnodeOfRecordKey(key.record_key))) return;
  if (GoesByUse()) key.worth = WorthOf(key.record_key, settings_.by, turn);
  seen_.push_back(std::move(key));
  has_found_ = true;
  finds_nothing_ = false;
}

// What is not in memory goes in any case.
void Victims::Choose(const Turn& turn) {
  std::ranges::stable_sort(seen_, {}, &Key::worth);
  size_t bytes = 0;
  for (const Key& key : seen_) bytes += key.bytes;
  mean_bytes_ = std::max<size_t>(bytes / seen_.size(), 1);
  if (GoesByUse()) {
    const auto unused = static_cast<size_t>(std::ranges::count(seen_, 0u, &Key::worth));
    const size_t count = std::max(seen_.size() / settings_.samples + 1, unused);
    seen_.resize(std::min(count, seen_.size()));
  }
  std::ranges::reverse(seen_);
  at_hand_ = std::exchange(seen_, {});
  found_ms_ = turn.now_ms;
}

}  // namespace kindred
