#include "vlog/placer.h"

#include <utility>

#include "base/bytes.h"
#include "store/header.h"
#include "vlog/body_format.h"

namespace kindred {
namespace {

bool PutsHeader(const Batch::Change& change) {
  return change.column == Column::kRecords && change.what == Batch::What::kPut &&
         IsOnlyHeader(change.value);
}

void NoteDead(const BodyPlace& place, Placed* placed) {
  placed->changes.push_back({SegmentChange::What::kDead, place.segment, place.bytes});
}

}  // namespace

bool LogWork::empty() const {
  return moves.empty() && appended.changes.empty() && appended.sealed.empty() && emptied.empty() &&
         !seals;
}

absl::Status Placer::LookUp(BodyIndex& index, std::span<const Batch::Change> changes,
                            std::span<const LogWork> work) {
  touched_.clear();
  by_key_.clear();
  const auto touch = [this](std::string_view key) {
    if (by_key_.try_emplace(key, touched_.size()).second) touched_.push_back({key});
  };
  for (const LogWork& each : work) {
    for (const LogWork::Move& move : each.moves) touch(move.key);
  }
  size_t bytes = 0;
  for (const Batch::Change& change : changes) {
    if (change.column == Column::kBodies || PutsHeader(change)) touch(change.key);
    if (change.column == Column::kBodies && change.what == Batch::What::kPut)
      bytes += StoredBytesMax(change.key, change.value);
  }
  appender_.Expect(bytes);
  for (Touched& each : touched_) {
    if (absl::Status status = index.Get(Column::kRecords, each.key, &each.header); !status.ok())
      return status;
    each.locator = TakeLocator(&each.header);
    if (!HasHeader(each.header)) each.header.clear();
    each.has_old_body = !each.header.empty() && !each.locator.has_value();
  }
  // Salvage deletes bodies that have lost their headers. Mostly it is one that never got here, and
  // a tombstone in the old column would look like something to migrate.
  for (const Batch::Change& change : changes) {
    if (change.column != Column::kBodies || change.what != Batch::What::kDelete) continue;
    Touched& each = *Find(change.key);
    if (std::string body; each.header.empty())
      each.has_old_body = !index.Get(Column::kBodies, each.key, &body).ok() || !body.empty();
  }
  return {};
}

Placer::Touched* Placer::Find(std::string_view key) {
  const auto found = by_key_.find(key);
  return found == by_key_.end() ? nullptr : &touched_[found->second];
}

// Moves come first, so a key that is patched in every commit does not hold its segment for ever.
Placed Placer::Place(std::vector<Batch::Change>* changes, std::span<const LogWork> work) {
  Placed placed;
  placed.entries.Reserve(touched_.size());
  for (const LogWork& each : work) {
    Take(each.appended, &placed);
    for (const LogWork::Move& move : each.moves) MakeMove(move, &placed);
    if (each.seals) appender_.Seal();
    if (each.mendings == log_.mendings() || Sabotaged(log_.rules().check_after_mending))
      emptied_.insert(emptied_.end(), each.emptied.begin(), each.emptied.end());
  }
  if (!touched_.empty()) {
    std::erase_if(*changes, [&](const Batch::Change& each) { return ChangeHeader(each); });
    std::erase_if(*changes, [&](const Batch::Change& each) { return ChangeBody(each, &placed); });
  }
  for (Touched& each : touched_) {
    if (each.header.empty()) Release(each, &placed);
    if (each.header.empty() || !each.is_changed) continue;
    if (each.locator.has_value()) each.locator->AppendTo(&each.header);
    placed.entries.Put(Column::kRecords, each.key, std::move(each.header));
  }
  const Appended appended = appender_.TakeAppended();
  Take(appended, &placed);
  ByteWriter note(&placed.note);
  for (const Entry& listing : appended.listings) {
    note.Bytes(listing.key);
    note.Bytes(listing.value);
  }
  placed.needs_sync = appender_.unsynced_bytes() > unsynced_bytes_max_;
  RemoveEmptied(&placed);
  return placed;
}

void Placer::Take(const Appended& appended, Placed* placed) {
  for (const Entry& listing : appended.listings)
    placed->entries.Put(kLogColumn, listing.key, listing.value);
  placed->changes.insert(placed->changes.end(), appended.changes.begin(), appended.changes.end());
  sealed_.insert(sealed_.end(), appended.sealed.begin(), appended.sealed.end());
}

void Placer::MakeMove(const LogWork::Move& move, Placed* placed) {
  Touched& touched = *Find(move.key);
  if (!touched.locator.has_value() ||
      (touched.locator->place != move.from && !Sabotaged(log_.rules().check_moves)))
    return NoteDead(move.to, placed);
  NoteDead(std::exchange(touched.locator->place, move.to), placed);
  touched.is_changed = true;
}

// Both return whether they have taken the change.
bool Placer::ChangeHeader(const Batch::Change& change) {
  Touched* const touched = change.column == Column::kRecords ? Find(change.key) : nullptr;
  if (touched == nullptr) return false;
  touched->is_changed = true;
  touched->header = PutsHeader(change) ? change.value : "";
  return !touched->header.empty();
}

bool Placer::ChangeBody(const Batch::Change& change, Placed* placed) {
  if (change.column != Column::kBodies) return false;
  Touched& touched = *Find(change.key);
  if (change.what == Batch::What::kPatch) {
    if (!touched.locator.has_value()) return !touched.has_old_body;
    Locator& locator = *touched.locator;
    if (locator.patches == 0) locator.patched_at = locator.place;
    std::string entry;
    ByteWriter out(&entry);
    out.Varint(locator.patches++);
    out.Bytes(change.value);
    placed->entries.Patch(locator.PatchesKey(), std::move(entry), kLogColumn);
    return touched.is_changed = true;
  }
  Release(touched, placed);
  if (change.what == Batch::What::kPut && !touched.header.empty()) {
    touched.locator = {Append(change.key, change.value), change.value.size()};
    placed->body_bytes += change.value.size();
  }
  return touched.is_changed = true;
}

// Where many bodies in a row did not shrink, only a sample is tried, until one does.
BodyPlace Placer::Append(std::string_view key, std::string_view body) {
  constexpr uint64_t kManyInRow = 64, kSampledOneIn = 7;
  const bool tries = uncompressed_ < kManyInRow || uncompressed_ % kSampledOneIn == 0;
  const size_t bytes_max = StoredBytesMax(key, body);
  const BodyPlace place =
      appender_.Add(key, bytes_max, [&](std::string* out) { EncodeBody(key, body, out, tries); });
  uncompressed_ = place.bytes < bytes_max ? 0 : uncompressed_ + 1;
  return place;
}

void Placer::Release(Touched& touched, Placed* placed) {
  if (std::exchange(touched.has_old_body, false)) {
    placed->entries.Delete(Column::kBodies, touched.key);
    ++placed->replaced;
    ++placed->replaced_old;
  }
  if (const std::optional<Locator> locator = std::exchange(touched.locator, {})) {
    NoteDead(locator->place, placed);
    if (locator->patches != 0) placed->entries.Delete(kLogColumn, locator->PatchesKey());
    ++placed->replaced;
  }
}

// A batch that fails is written again, even if the failure has undone earlier ones. So those are
// synced before a batch removes the listings.
void Placer::RemoveEmptied(Placed* placed) {
  if (emptied_.empty()) return;
  if (!Sabotaged(log_.rules().free_after_sync)) {
    placed->needs_sync = true;
    if (!is_synced_) return;
  }
  for (const uint64_t segment : std::exchange(emptied_, {})) {
    placed->entries.DeleteRange(kLogColumn, ListingKey(segment), ListingKey(segment + 1));
    placed->changes.push_back({SegmentChange::What::kRemove, segment});
  }
}

void Placer::OnCommitted(const Placed& placed, bool is_synced) {
  is_synced_ = is_synced;
  if (!placed.changes.empty() || !sealed_.empty()) log_.OnCommitted(placed.changes, sealed_);
  sealed_.clear();
}

void Placer::OnMending() {
  log_.OnMending();
  appender_.Seal();
  if (!Sabotaged(log_.rules().check_after_mending)) emptied_.clear();
}

}  // namespace kindred
