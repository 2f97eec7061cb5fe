#include "maintenance/range_source.h"

#include <algorithm>
#include <mutex>
#include <utility>

#include "repair/anti_entropy.h"
#include "replica/stored_entries.h"
#include "store/keys.h"

namespace kindred {
namespace {

// Whatever a peer asks for.
constexpr uint32_t kSourceEntriesMax = 16'384;
constexpr uint32_t kSourceBytesMax = 8u << 20;

bool IsWithinVnode(const RangeRead& read, const Topology& topology) {
  if (read.vnode >= topology.vnode_count()) return false;
  const auto [first, last] = topology.SlotsOf(read.vnode);
  return SlotStart(first) <= read.from && read.from < read.until &&
         read.until <= SlotStart(last + 1u);
}

}  // namespace

// The page has all that was written before `as_of`. So if it has a version that is deleted later,
// the fence of that tombstone is above `as_of`.
void RangeSource::OnRangeRead(LinkId link, const RangeRead& read, const Turn& turn) {
  RangeFrame frame{.id = read.id,
                   .as_of = deps_.clock.Peek(turn.now_ms),
                   .pace = deps_.pacer.NoteActivity(),
                   .at_epoch = read.at_epoch};
  if (!IsWithinVnode(read, turn.topology()) || !turn.view->IsReplica(read.vnode))
    return turn.out->answers.push_back({link, 0, std::move(frame)});
  const uint64_t sequence = deps_.store.last_sequence();
  auto answer = [this, link, read, sequence, frame](Page&& page, const Turn& then) mutable {
    AddPage(read, sequence, std::move(page), &frame);
    then.out->answers.push_back({link, 0, std::move(frame)});
  };
  deps_.waits.UntilScanned({.after = sequence,
                            .from = read.from,
                            .until = read.until,
                            .entries_max = std::clamp(read.entries_max, 1u, kSourceEntriesMax),
                            .bytes_max = std::min(read.bytes_max, kSourceBytesMax),
                            .wants_bodies = !read.wants_hashes},
                           std::move(answer), turn);
}

void RangeSource::AddPage(const RangeRead& read, uint64_t sequence, Page&& page,
                          RangeFrame* frame) {
  const auto may_spread = [this](const Version& version) {
    return MaySpread(version, deps_.settings.rules, deps_.clock, deps_.store);
  };
  if (!read.wants_hashes) frame->items.reserve(page.size());
  for (Entry& entry : page) {
    Record record =
        DropUpTo(read.wants_hashes ? Record(HeaderOfEntry(entry).outline()) : RecordOfEntry(entry),
                 deps_.flushes.flushed(DbOf(entry.key)));
    const bool is_decided = std::ranges::all_of(record.versions, may_spread);
    if (record.empty() || (!is_decided && !IsShown(read.vnode, sequence, entry.key, record)))
      continue;
    if (read.wants_hashes) {
      frame->hashes.push_back(HashOf(entry.key, record));
    } else {
      frame->items.push_back({std::move(entry.key), std::move(record), is_decided});
    }
  }
  frame->next = std::move(page.next);
}

// A primary's own copy is on the disk before it counts, and may be taken back.
bool RangeSource::IsShown(uint32_t vnode, uint64_t sequence, const std::string& key,
                          const Record& stored) {
  const bool has_own_write = stored.context.TimeOf(deps_.clock.actor()) != 0;
  if (!has_own_write || Sabotaged(deps_.settings.rules.stream_shown)) return true;
  Stripe& stripe = deps_.stripes.OfVnode(vnode);
  std::lock_guard lock(stripe.mutex());
  const CachedRecord* entry = stripe.Borrow(key);
  return entry != nullptr ? entry->record.context.CoversAll(stored.context)
                          : stripe.cache().evicted() <= sequence;
}

}  // namespace kindred
