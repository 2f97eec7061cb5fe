#include "scatter/slot_comparison.h"

#include <algorithm>
#include <mutex>

#include "base/check.h"
#include "repair/anti_entropy.h"
#include "replica/stored_entries.h"
#include "request/internal_commands.h"
#include "request/locate.h"

namespace kindred {

namespace {

constexpr uint32_t kComparedPageEntries = 500;
constexpr size_t kComparedReadsMax = 16;

// Whether `own` is what a quorum has `read`, or was written by this primary since. Tombstones may
// have been collected on one side.
bool IsUpToDate(const Record& own, const Record& read, uint64_t actor, uint64_t time_ms) {
  const auto is_dead = [time_ms](const Version& version) { return version.DeadAt(time_ms); };
  const auto is_known = [&](const Version& version) {
    return own.context.Covers(version.dot) ||
           (is_dead(version) && std::ranges::all_of(own.versions, is_dead));
  };
  const auto is_committed = [&](const Version& version) {
    return !version.guarded || version.dot.actor == actor ||
           std::ranges::count(read.versions, version.dot, &Version::dot) > 0;
  };
  return std::ranges::all_of(read.versions, is_known) &&
         std::ranges::all_of(own.versions, is_committed);
}

}  // namespace

SlotComparison::SlotComparison(const SearchDeps& deps,
                               std::shared_ptr<const Indexes::Snapshot> indexes, Peer peer,
                               const std::vector<uint16_t>& slots,
                               const std::vector<std::string>& keys)
    : deps_(deps), indexes_(std::move(indexes)), peer_(peer), keys_(keys.begin(), keys.end()) {
  for (uint16_t slot : slots) {
    if (ranges_.empty() || ranges_.back().until != SlotStart(slot))
      ranges_.push_back({SlotStart(slot), {}});
    ranges_.back().until = SlotStart(slot + 1u);
  }
}

void SlotComparison::Begin(Waits::Then on_done, const Turn& turn) {
  on_done_ = std::move(on_done);
  GoOn(turn);
}

void SlotComparison::GoOn(const Turn& turn) {
  progress_ms_ = turn.now_ms;
  if (std::exchange(is_starting_, true)) return;
  for (; !keys_.empty() && reading_ < kComparedReadsMax; keys_.pop_front()) {
    if (!indexes_->prefixes.Cover(keys_.front())) continue;
    ++reading_;
    Read(keys_.front(), turn);
  }
  is_starting_ = false;
  if (reading_ > 0) return;
  if (ranges_.empty()) return on_done_(turn);
  const auto on_page = [weak = weak_from_this()](Page&& page, const Turn& then) {
    if (const auto self = weak.lock()) self->OnPage(page, then);
  };
  deps_.waits.UntilScanned({.after = deps_.store.last_sequence(),
                            .from = ranges_.front().from,
                            .until = ranges_.front().until,
                            .entries_max = kComparedPageEntries},
                           on_page, turn);
}

void SlotComparison::OnPage(const Page& page, const Turn& turn) {
  CHECK(!ask_.has_value());
  progress_ms_ = turn.now_ms;
  ours_.clear();
  for (const Entry& entry : page) {
    const RecordHeader header = HeaderOfEntry(entry, deps_.flushes.flushed(DbOf(entry.key)));
    const Record& record = header.outline();
    if (!record.empty()) ours_.push_back({entry.key, HashOf(entry.key, record)});
  }
  const Range& range = ranges_.front();
  ask_ =
      RangeAsk{deps_.ids.Next() | kIdBit, CutIntoRanges(range.from, ours_),
               page.next.empty() ? range.until : EndOfPage(ours_, page.next), turn.view->epoch()};
  turn.out->sends.push_back({peer_, turn.loop, *ask_});
}

void SlotComparison::OnTell(const RangeTell& tell, const Turn& turn) {
  CHECK(Awaits(peer_, tell.id));
  CHECK(!ranges_.empty());
  for (RangeTell::Item& item : DifferencesOf(*ask_, ours_, tell))
    keys_.push_back(std::move(item.key));
  Range& range = ranges_.front();
  range.from = tell.next.empty() ? ask_->until : tell.next;
  if (range.from >= range.until) ranges_.pop_front();
  ask_.reset();
  GoOn(turn);
}

// The peer may have a write of an earlier primary, which commits when the peer's ack arrives there.
// A quorum without the peer would not see it, and the peer's stamp would not change for it.
void SlotComparison::Read(const std::string& key, const Turn& turn) {
  Job job{CommandOnRecord(turn.topology(), RecordRow(), key), {}, turn.DeadlineMs(turn.timeout_ms)};
  job.consistency.strict = true;
  job.then = [weak = weak_from_this(), key](JobResult&& result, const Turn& then) {
    const auto self = weak.lock();
    if (self == nullptr) return;
    Record read;
    const bool is_read = result.outcome == Outcome::kDone && RecordOfReply(result.reply, &read);
    is_read ? self->Verify(key, read, then) : self->ReadLater(key);
  };
  deps_.reader.ReadWith(peer_, std::move(job), turn);
}

void SlotComparison::Verify(const std::string& key, const Record& read, const Turn& turn) {
  const auto later = [&] {
    return [weak = weak_from_this(), key, read](const Turn& then) {
      if (const auto self = weak.lock()) self->Verify(key, read, then);
    };
  };
  {
    Stripe& stripe = deps_.stripes.OfVnode(turn.view->VnodeOfRecordKey(key));
    std::lock_guard lock(stripe.mutex());
    const CachedRecord* entry = deps_.loader.FindOrDefer(stripe, key, later);
    if (entry == nullptr) return;
    if (!IsUpToDate(entry->record, read, deps_.clock.actor(), turn.time_ms)) return ReadLater(key);
  }
  CHECK(reading_ > 0);
  --reading_;
  GoOn(turn);
}

void SlotComparison::ReadLater(const std::string& key) {
  deps_.waits.UntilTick([weak = weak_from_this(), key](const Turn& turn) {
    if (const auto self = weak.lock()) self->Read(key, turn);
  });
}

}  // namespace kindred
