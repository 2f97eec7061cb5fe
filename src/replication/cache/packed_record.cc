#include "cache/packed_record.h"

#include <jemalloc/jemalloc.h>

#include <algorithm>
#include <cstring>
#include <limits>
#include <new>
#include <string>

#include "base/bytes.h"
#include "base/check.h"

#pragma weak dallocx  // unit tests and sanitizers have another allocator

namespace kindred {
namespace {

// Beyond it an open record takes less than a quarter more.
constexpr size_t kBytesMax = 1024;
constexpr size_t kKeyBytesMax = std::numeric_limits<uint8_t>::max();

// The only version, if that and its dot are all that the record holds, and it has not got another
// time.
const Version* OnlyVersion(const Record& record) {
  const bool is_plain = record.versions.size() == 1 && record.context.size() == 1 &&
                        record.context[0] == record.versions.front().dot &&
                        record.versions.front().written == 0;
  return is_plain ? &record.versions.front() : nullptr;
}

char* Append(char* to, const void* bytes, size_t size) {
  if (size != 0) std::memcpy(to, bytes, size);
  return to + size;
}

uint64_t Take(const char** from) {
  uint64_t number = 0;
  std::memcpy(&number, *from, sizeof(number));
  *from += sizeof(number);
  return number;
}

}  // namespace

uint16_t SharedNumbers::NameOf(uint64_t number) {
  if (number == 0) return 0;
  const auto found = names_.find(number);
  if (found != names_.end()) return found->second;
  if (numbers_.size() > std::numeric_limits<uint16_t>::max()) return 0;
  const auto name = static_cast<uint16_t>(numbers_.size());
  numbers_.push_back(number);
  names_.emplace(number, name);
  return name;
}

PackedRecord* PackedRecord::Make(const CachedRecord& entry, SharedNumbers& grants) {
  const std::string_view key = entry.key();
  const Version* only = OnlyVersion(entry.record);
  std::string stored;
  size_t size = sizeof(PackedRecord) + key.size();
  if (only != nullptr) {
    size +=
        sizeof(Dot) + (only->expires_ms != kNever ? sizeof(uint64_t) : 0) + only->payload.size();
  } else {
    for (const Version& version : entry.record.versions) size += version.payload.size();
    if (size > kBytesMax) return nullptr;  // before it is written down
    size = sizeof(PackedRecord) + key.size();
    ByteWriter out(&stored);
    entry.record.Encode(out);
    size += stored.size();
  }
  if (size > kBytesMax || key.size() > kKeyBytesMax) return nullptr;
  auto* packed = new (::operator new(size)) PackedRecord();
  packed->sequence_ = std::max(entry.sequence, entry.logged_sequence);
  packed->used_ = entry.used;
  packed->settled_ = entry.settled;
  packed->has_body_ = entry.has_body;
  packed->is_plain_ = only != nullptr;
  const bool is_short = entry.generation <= std::numeric_limits<uint32_t>::max();
  packed->generation_ = is_short ? static_cast<uint32_t>(entry.generation) : 0;
  packed->grant_ = grants.NameOf(entry.fresh_since);
  packed->size_ = static_cast<uint16_t>(size);
  packed->key_size_ = static_cast<uint8_t>(key.size());
  char* to = reinterpret_cast<char*>(packed) + sizeof(PackedRecord);
  to = Append(to, key.data(), key.size());
  if (only == nullptr) {
    Append(to, stored.data(), stored.size());
    return packed;
  }
  packed->kind_ = static_cast<uint8_t>(only->kind);
  packed->guarded_ = only->guarded;
  packed->renamed_ = only->renamed;
  packed->expires_ = only->expires_ms != kNever;
  to = Append(to, &only->dot, sizeof(Dot));
  if (packed->expires_) to = Append(to, &only->expires_ms, sizeof(uint64_t));
  Append(to, only->payload.str().data(), only->payload.size());
  return packed;
}

// Bypasses jemalloc's thread cache, which would put the next record into the same place: a cache
// that shrinks would keep all its slabs, each partly filled. The arena fills the oldest slabs
// first.
void PackedRecord::Delete(PackedRecord* packed) {
  if (dallocx == nullptr) return ::operator delete(packed);
  dallocx(packed, MALLOCX_TCACHE_NONE);
}

void PackedRecord::Open(const SharedNumbers& grants, CachedRecord* entry) const {
  entry->key_bytes.assign(key().begin(), key().end());
  entry->sequence = entry->logged_sequence = sequence_;
  entry->used = used_;
  entry->settled = settled_;
  entry->has_body = has_body_;
  entry->generation = generation_;
  entry->fresh_since = grants.Of(grant_);
  const char* from = begin() + key_size_;
  const char* end = reinterpret_cast<const char*>(this) + size_;
  Record& record = entry->record;
  if (!is_plain_) {
    ByteReader in({from, static_cast<size_t>(end - from)});
    const bool decoded = Record::Decode(in, &record);
    CHECK(decoded);
    return;
  }
  record.versions.resize(1);  // what it was has room for the payload
  Version& version = record.versions.front();
  version.dot.actor = Take(&from);
  version.dot.time = Take(&from);
  version.expires_ms = expires_ ? Take(&from) : kNever;
  version.kind = static_cast<Kind>(kind_);
  version.guarded = guarded_;
  version.renamed = renamed_;
  version.written = 0;
  version.payload.Assign({from, end});
  record.context = Context();
  record.context.Add(version.dot);
}

}  // namespace kindred
