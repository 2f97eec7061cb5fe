#include "cache/record_cache.h"

#include <span>
#include <utility>

#include "base/allocated_bytes.h"
#include "base/check.h"
#include "base/hash.h"
#include "base/prefetch.h"

namespace kindred {
namespace {

// How many entries one Trim looks at, for each of its two purposes. Even if all of them are in use
// the last one goes, or the cache could grow when few are inserted and many used.
constexpr int kLooksMax = 16;

constexpr uintptr_t kPackedBit = 1;
constexpr size_t kPackedBytes = 192;  // of a longer one the processor fetches the rest by itself

PackedRecord* PackedAt(uintptr_t pointer) {
  const bool is_packed = (pointer & kPackedBit) != 0;
  return is_packed ? reinterpret_cast<PackedRecord*>(pointer - kPackedBit) : nullptr;
}
CachedRecord* OpenAt(uintptr_t pointer) { return reinterpret_cast<CachedRecord*>(pointer); }

uintptr_t PointerTo(const CachedRecord* entry) { return reinterpret_cast<uintptr_t>(entry); }
uintptr_t PointerTo(const PackedRecord* packed) {
  return reinterpret_cast<uintptr_t>(packed) | kPackedBit;
}

std::string_view KeyAt(uintptr_t pointer) {
  const PackedRecord* packed = PackedAt(pointer);
  return packed != nullptr ? packed->key() : OpenAt(pointer)->key();
}

size_t BytesOf(const CachedRecord& entry) {
  const size_t key = entry.key_bytes.capacity();
  const bool is_key_inside = key <= decltype(entry.key_bytes)().capacity();
  return AllocatedBytes(sizeof(CachedRecord)) + (is_key_inside ? 0 : AllocatedBytes(key)) +
         AllocatedBytes(entry.record.MemoryBytes() - sizeof(Record));
}
size_t BytesOf(const PackedRecord& packed) { return AllocatedBytes(packed.size()); }

}  // namespace

RecordCache::RecordCache(CacheBudget& budget) : budget_(budget) { ChargeTable(); }

RecordCache::~RecordCache() {
  for (size_t place = 0; place < table_.places(); ++place) {
    const uintptr_t pointer = table_.At(place);
    if (PackedRecord* packed = PackedAt(pointer)) {
      PackedRecord::Delete(packed);
    } else {
      delete OpenAt(pointer);
    }
  }
  Charge(bytes_, 0);
}

RecordCache::Glance RecordCache::GlanceOf(std::string_view key) { return {Hash32(key)}; }

const CachedRecord* RecordCache::FetchEntry(Glance key) const {
  const size_t place = table_.Find(key.hash, [](uintptr_t) { return true; });
  if (place == EntryTable::kNone) return nullptr;
  const uintptr_t pointer = table_.At(place);
  const bool is_open = PackedAt(pointer) == nullptr;
  Prefetch(reinterpret_cast<const void*>(pointer & ~kPackedBit),
           is_open ? sizeof(CachedRecord) : kPackedBytes);
  return is_open ? OpenAt(pointer) : nullptr;
}

size_t RecordCache::PlaceOf(std::string_view key) const {
  return table_.Find(Hash32(key), [key](uintptr_t pointer) { return KeyAt(pointer) == key; });
}

CachedRecord* RecordCache::Find(std::string_view key) {
  PutBack();
  const size_t place = PlaceOf(key);
  if (place == EntryTable::kNone) return nullptr;
  const bool is_packed = PackedAt(table_.At(place)) != nullptr;
  CachedRecord* entry = is_packed ? Open(place) : OpenAt(table_.At(place));
  if (!entry->used) entry->used = true;  // most are: then their memory is only read
  if (is_packed) PackSome(entry);
  return entry;
}

CachedRecord* RecordCache::Borrow(std::string_view key) {
  PutBack();
  const size_t place = PlaceOf(key);
  if (place == EntryTable::kNone) return nullptr;
  PackedRecord* packed = PackedAt(table_.At(place));
  CachedRecord* entry = OpenAt(table_.At(place));
  if (packed != nullptr) {
    lent_ = packed;
    packed->Open(grants_, &opened_);
    entry = &opened_;
  }
  if (!entry->used) entry->used = true;
  return entry;
}

// Who has borrowed it may have learned something of it.
void RecordCache::PutBack() {
  PackedRecord* packed = std::exchange(lent_, nullptr);
  if (packed == nullptr) return;
  if (packed->used() != opened_.used) packed->set_used(opened_.used);
  if (packed->settled() != opened_.settled) packed->set_settled(opened_.settled);
}

// Hits are not counted, so that they cost no more. An entry that is hit is spared by the hand.
bool RecordCache::Admits(std::string_view key) {
  if (!budget_.IsNearlyFull()) return true;
  constexpr size_t kWindowMin = 16;
  const size_t window = std::max(size(), kWindowMin);
  if (window > 2 * misses_.window() || 2 * window < misses_.window()) {
    const size_t before = std::exchange(misses_, FrequencySketch(window)).bytes();
    Charge(before, misses_.bytes());
  }
  return misses_.Count(Hash64(key)) > 1;
}

CachedRecord* RecordCache::Insert(std::string_view key, Record record) {
  PutBack();
  auto* entry = new CachedRecord(key);
  entry->record = std::move(record);
  table_.Insert(Hash32(key), PointerTo(entry));
  ChargeTable();
  List(*entry);
  Resized(*entry);
  return entry;
}

void RecordCache::Resized(CachedRecord& entry) {
  if (&entry == &opened_) {
    is_changed_ = true;
    return;
  }
  const size_t now = BytesOf(entry);
  if (entry.listed_at == CachedRecord::kUnlisted) List(entry);  // it may be small enough by now
  open_bytes_ += now - entry.charged;
  Charge(entry.charged, now);
  entry.charged = now;
}

// --- open and packed

CachedRecord* RecordCache::Open(size_t place) {
  PackedRecord* packed = PackedAt(table_.At(place));
  auto* entry = new CachedRecord(std::string_view());
  packed->Open(grants_, entry);
  table_.Replace(place, PointerTo(entry));
  Charge(BytesOf(*packed), 0);
  PackedRecord::Delete(packed);
  List(*entry);
  Resized(*entry);
  return entry;
}

void RecordCache::Pack(size_t place) {
  CachedRecord* entry = OpenAt(table_.At(place));
  // Or a load that keeps deleting keys would fill the cache with their names.
  const bool is_collected = entry->record.empty() && entry->sequence != 0;
  if ((is_collected || entry->is_outline) && !awaited_.Has(entry->key())) return Evict(place);
  Unlist(*entry);
  if (entry->is_outline) return;
  PackedRecord* packed = PackedRecord::Make(*entry, grants_);
  if (packed == nullptr) return;
  packed->set_used(true);  // the hand may be about to come
  table_.Replace(place, PointerTo(packed));
  Charge(entry->charged, BytesOf(*packed));
  delete entry;
}

// It packs a little more than it has to, so that several entries wait for their memory together.
void RecordCache::PackSome(const CachedRecord* keep) {
  const size_t share = budget_.open_share();
  if (open_bytes_ <= share) return;
  FetchToPack();
  for (int looks = 1; open_bytes_ > share - share / 256 && open_.size() > 1 && looks <= kLooksMax;
       ++looks) {
    if (open_hand_ >= open_.size()) open_hand_ = 0;
    CachedRecord& entry = *open_[open_hand_++];
    const bool is_spared = entry.used && looks < kLooksMax;
    entry.used = false;
    if (!is_spared && &entry != keep && entry.Evictable(durable_)) Pack(PlaceOf(entry.key()));
  }
}

// In two steps: the entries themselves, and then what they lead to.
void RecordCache::FetchToPack() const {
  auto next = std::span(open_).subspan(open_hand_ < open_.size() ? open_hand_ : 0);
  next = next.first(std::min<size_t>(next.size(), kLooksMax));
  for (const CachedRecord* entry : next) Prefetch(entry, sizeof(CachedRecord));
  for (const CachedRecord* entry : next) {
    if (entry->used) continue;
    table_.Fetch(Hash32(entry->key()));
    if (entry->record.versions.empty()) continue;
    const SharedBytes& payload = entry->record.versions.front().payload;
    if (payload.edited() == nullptr)
      Prefetch(payload.str().data(), std::min<size_t>(payload.size(), 128));
  }
}

CachedRecord* RecordCache::OpenToChange(size_t place) {
  const PackedRecord* packed = PackedAt(table_.At(place));
  if (packed == nullptr) return OpenAt(table_.At(place));
  packed->Open(grants_, &opened_);
  return &opened_;
}

void RecordCache::EndChange(size_t place) {
  if (!std::exchange(is_changed_, false)) return;
  PackedRecord* before = PackedAt(table_.At(place));
  PackedRecord* now = PackedRecord::Make(opened_, grants_);
  CHECK(now != nullptr);  // a record that loses versions becomes no larger
  table_.Replace(place, PointerTo(now));
  Charge(BytesOf(*before), BytesOf(*now));
  PackedRecord::Delete(before);
}

const CachedRecord* RecordCache::At(size_t place, CachedRecord* opened) const {
  constexpr size_t kPlacesAhead = 12;  // callers walk through all places
  if (const uintptr_t ahead = table_.At(std::min(place + kPlacesAhead, places() - 1)))
    Prefetch(OpenAt(ahead & ~kPackedBit),
             PackedAt(ahead) != nullptr ? kPackedBytes : sizeof(CachedRecord));
  const uintptr_t pointer = table_.At(place);
  const PackedRecord* packed = PackedAt(pointer);
  if (packed == nullptr) return OpenAt(pointer);
  packed->Open(grants_, opened);
  return opened;
}

// --- what goes

void RecordCache::Trim(uint64_t durable, const CachedRecord* keep) {
  PutBack();
  durable_ = std::max(durable_, durable);
  PackSome(keep);
  for (int looks = 1; budget_.IsExceededBy(bytes_) && size() != 0 && looks <= kLooksMax; ++looks) {
    const size_t place = table_.Next(hand_);
    hand_ = table_.HashAt(place) + 1;
    if (MayGo(place, looks == kLooksMax, keep)) Evict(place);
  }
}

// Takes away the mark of a use.
bool RecordCache::MayGo(size_t place, bool is_last, const CachedRecord* keep) {
  if (PackedRecord* packed = PackedAt(table_.At(place))) {
    const bool is_spared = packed->used() && !is_last;
    if (is_spared) packed->set_used(false);
    return !is_spared && !awaited_.Has(packed->key());
  }
  CachedRecord& entry = *OpenAt(table_.At(place));
  const bool is_spared = entry.used && !is_last;
  if (is_spared) entry.used = false;
  return !is_spared && &entry != keep && entry.Evictable(durable_) && !awaited_.Has(entry.key());
}

void RecordCache::Drop(std::string_view key, uint64_t sequence) {
  PutBack();
  const size_t place = PlaceOf(key);
  if (place == EntryTable::kNone || awaited_.Has(key)) return;
  const PackedRecord* packed = PackedAt(table_.At(place));
  if (packed != nullptr ? packed->sequence() > sequence
                        : !OpenAt(table_.At(place))->Evictable(sequence))
    return;
  Evict(place);
  ChargeTable();
}

void RecordCache::Evict(size_t place) {
  if (PackedRecord* packed = PackedAt(table_.At(place))) {
    evicted_ = std::max(evicted_, packed->sequence());
    Charge(BytesOf(*packed), 0);
    PackedRecord::Delete(packed);
  } else {
    CachedRecord* entry = OpenAt(table_.At(place));
    evicted_ = std::max({evicted_, entry->sequence, entry->logged_sequence});
    if (entry->listed_at != CachedRecord::kUnlisted) Unlist(*entry);
    Charge(entry->charged, 0);
    delete entry;
  }
  table_.Erase(place);
}

void RecordCache::ChargeTable() {
  const size_t now = table_.bytes();
  Charge(table_bytes_, now);
  table_bytes_ = now;
}

void RecordCache::List(CachedRecord& entry) {
  entry.listed_at = open_.size();
  open_.push_back(&entry);
  open_bytes_ += entry.charged;
}

// The last one takes its place. In PackSome, that puts a new entry just behind the hand.
void RecordCache::Unlist(CachedRecord& entry) {
  open_[entry.listed_at] = open_.back();
  open_.back()->listed_at = entry.listed_at;
  open_.pop_back();
  entry.listed_at = CachedRecord::kUnlisted;
  open_bytes_ -= entry.charged;
}

}  // namespace kindred
