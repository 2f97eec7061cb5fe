// How a stripe stores a record: whole or as a patch, and with a header if it is large
// (store/header.h). And what it can do with the header alone.
#include <algorithm>
#include <optional>
#include <string>
#include <utility>

#include "base/check.h"
#include "replica/record_patch.h"
#include "replica/stored_entries.h"
#include "replica/stripe.h"
#include "store/header.h"
#include "store/keys.h"
#include "store/patch.h"

namespace kindred {
namespace {

// An estimate.
size_t EncodedBytesOf(const Record& record) {
  constexpr size_t kVersionHeadBytes = 48;
  size_t bytes = record.context.size() * sizeof(Dot);
  for (const Version& version : record.versions)
    bytes += kVersionHeadBytes + version.payload.size();
  return bytes;
}

// What a header takes in `records`, for the count of dead bytes.
constexpr size_t kUsualHeaderBytes = 64;

// Nothing unless it can stay in the cache as an outline. Siblings may outlive a write, and commands
// merge the versions of a collection before they run.
std::optional<RecordHeader> OutlinedHeaderOf(std::string_view bytes, uint64_t flushed) {
  std::optional<RecordHeader> header = RecordHeader::Decode(bytes);
  if (!header.has_value()) return {};
  header->DropUpTo(flushed);
  const auto& versions = header->outline().versions;
  if (versions.size() > 1 || std::ranges::any_of(versions, IsCollection, &Version::kind)) return {};
  return header;
}

}  // namespace

void Stripe::StoreRecord(CachedRecord& entry, const Record& before, const Record& after,
                         const Change* delta, Batch* batch) {
  const std::string_view key = entry.key();
  const bool is_large = IsLargeRecord(after, splitting_.body_bytes_min);
  const Column column = is_large ? Column::kBodies : Column::kRecords;
  if (is_large && !(entry.has_body && Sabotaged(splitting_.renew_headers)))
    batch->Put(Column::kRecords, key, RecordHeader::Encode(after));
  const bool may_patch = entry.is_as_stored && entry.has_body == is_large;
  if (auto patch = may_patch ? PatchBetween(before, after, delta) : std::nullopt) {
    if (IsSplicingPatch(*patch)) RaiseFormat(kFormatOfRedis8, batch);
    return batch->Patch(key, *std::move(patch), column);
  }
  const size_t bytes = EncodedBytesOf(after);
  batch->PutEncoded(column, key, bytes, [&after](std::string* value) {
    ByteWriter out(value);
    after.Encode(out);
  });
  if (!entry.has_body) {
    batch->dead.ReplaceRecord(EncodedBytesOf(before), is_large ? kUsualHeaderBytes : bytes);
  } else if (is_large) {
    batch->dead.bodies += EncodedBytesOf(before);
  } else {
    DeleteBody(entry, before, batch);
  }
  entry.has_body = is_large;
}

void Stripe::DeleteRecord(CachedRecord& entry, const Record& before, Batch* batch) {
  batch->Delete(Column::kRecords, entry.key());
  batch->dead.ReplaceRecord(entry.has_body ? kUsualHeaderBytes : EncodedBytesOf(before), 0);
  if (entry.has_body) DeleteBody(entry, before, batch);
}

void Stripe::DeleteBody(CachedRecord& entry, const Record& before, Batch* batch) {
  if (!Sabotaged(splitting_.delete_bodies)) batch->Delete(Column::kBodies, entry.key());
  batch->dead.bodies += EncodedBytesOf(before);
  entry.has_body = false;
}

// The record stays the same, and so do its digest, counts and expiry entries.
bool Stripe::Split(CachedRecord& entry) {
  if (entry.has_body) return true;
  if (entry.logged != nullptr) return false;
  if (!IsLargeRecord(entry.record, splitting_.body_bytes_min)) return true;
  Batch batch;
  batch.is_deferrable = true;
  LogWhole(entry.key(), &batch);
  StoreRecord(entry, entry.record, entry.record, nullptr, &batch);
  loads_.OnChange(entry.key());
  entry.logged_sequence = store_.Commit(std::move(batch));
  return true;
}

// What does not decode is loaded again, and then the store finds that it is damaged.
CachedRecord* Stripe::ReadWhole(std::string_view key, CachedRecord* outline) {
  std::string bytes;
  const Found found = store_.Get(Column::kRecords, key, &bytes);
  return Cache(key, found, bytes, outline);
}

CachedRecord* Stripe::BorrowOutline(std::string_view key) {
  CachedRecord* entry = cache_.Borrow(key);
  if (entry != nullptr) ++found_at_hand_;
  return entry;
}

CachedRecord* Stripe::FindOutline(std::string_view key) {
  if (splitting_.body_bytes_min == 0) return FindToRead(key);
  if (CachedRecord* entry = BorrowOutline(key)) return entry;
  std::string bytes;
  const Found found = store_.GetHeader(key, &bytes);
  if (found != Found::kFound || !HasHeader(bytes)) return Lend(key, found, bytes);
  std::optional<RecordHeader> header = RecordHeader::Decode(bytes);
  if (!header.has_value() ||
      std::ranges::any_of(header->outline().versions, IsCollection, &Version::kind))
    return FindToRead(key);
  header->DropUpTo(flushed_[DbOf(key)]);
  uncached_.key_bytes.assign(key.begin(), key.end());
  uncached_.record = header->outline();
  uncached_.settled = false;
  return &uncached_;
}

CachedRecord* Stripe::Find(std::string_view key, TakesOutline takes_outline) {
  CachedRecord* entry = cache_.Find(key);
  if (entry != nullptr) {
    ++found_at_hand_;
  } else if (MayHaveOutline(key) && takes_outline(nullptr)) {
    std::string bytes;
    const Found found = store_.GetHeader(key, &bytes);
    entry = CacheHeader(key, found, bytes);
  } else {
    return ReadWhole(key, nullptr);
  }
  if (entry == nullptr || IsWhole(*entry) || takes_outline(&entry->record)) return entry;
  return ReadWhole(key, entry);
}

CachedRecord* Stripe::FindAsOf(uint64_t sequence, const std::string& key, std::string_view bytes) {
  CachedRecord* entry = cache_.Find(key);
  if (entry != nullptr && IsWhole(*entry)) return entry;
  if (cache_.evicted() > sequence) return nullptr;
  if (IsOnlyHeader(bytes)) {
    const RecordHeader header = HeaderOfEntry({key, std::string(bytes)}, flushed_[DbOf(key)]);
    return entry == nullptr && header.omitted_bytes() == 0 ? CacheOutline(key, header) : nullptr;
  }
  return Cache(key, bytes.empty() ? Found::kMissing : Found::kFound, bytes, entry);
}

CachedRecord* Stripe::CacheHeader(std::string_view key, Found found, std::string_view bytes) {
  if (found != Found::kFound || !HasHeader(bytes)) return Cache(key, found, bytes);
  const std::optional<RecordHeader> header = OutlinedHeaderOf(bytes, flushed_[DbOf(key)]);
  return header.has_value() ? CacheOutline(key, *header) : ReadWhole(key, nullptr);
}

bool Stripe::OnHeaderLoaded(std::string_view key, std::string_view bytes) {
  if (cache_.Has(key)) return true;
  const std::optional<RecordHeader> header = OutlinedHeaderOf(bytes, flushed_[DbOf(key)]);
  if (header.has_value()) CacheOutline(key, *header);
  return header.has_value();
}

CachedRecord* Stripe::CacheOutline(std::string_view key, const RecordHeader& header) {
  CachedRecord* entry = cache_.Insert(key, header.outline());
  entry->used = entry->has_body = true;
  entry->omitted_bytes = header.omitted_bytes();
  entry->is_outline = entry->omitted_bytes != 0;
  cache_.Trim(store_.durable(), entry);
  return entry;
}

// An outline of siblings or of a collection is in the cache only until this returns.
bool Stripe::WriteUnloaded(uint64_t as_of, std::string_view key, const RecordHeader& header,
                           Record next) {
  CHECK(StoredBytesOf(key, next) == 0);
  if (header.omitted_bytes() == 0 || cache_.evicted() > as_of) return false;
  CachedRecord* const cached = cache_.Borrow(key);
  if (cached != nullptr && (!cached->is_outline || cached->pins > 0)) return false;
  Write(cached != nullptr ? *cached : *CacheOutline(key, header), std::move(next));
  return true;
}

size_t KeptBytesOf(std::string_view record_key, const RecordHeader& header) {
  if (IsPageKey(record_key)) return 0;
  return KeptBytesOf(record_key, header.outline()) + header.omitted_bytes();
}

}  // namespace kindred
