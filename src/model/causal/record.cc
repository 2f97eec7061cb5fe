#include "causal/record.h"

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "causal/collection_head.h"

namespace kindred {
namespace {

// Both sides hold the version: they can differ only in that one of them has buried it.
const Version& MoreBuried(const Version& a, const Version& b) {
  return a.kind == Kind::kTombstone ? a : b;
}

std::pair<uint64_t, uint64_t> RankOf(const Version& version) {
  const uint64_t ancestor = AncestorOf(version);
  if (ancestor == 0) return {version.WrittenAt(), 0};
  return {ancestor, version.WrittenAt()};
}

// The tombstone of an edit must not hide what was written since its ancestor.
void BuryAtItsRank(Version& version) {
  if (const uint64_t ancestor = AncestorOf(version); ancestor != 0) version.written = ancestor;
  version.Bury();
}

}  // namespace

Record Merge(const Record& a, const Record& b) {
  Record merged;
  merged.context = a.context;
  merged.context.Merge(b.context);
  auto left = a.versions.begin();
  auto right = b.versions.begin();
  while (left != a.versions.end() || right != b.versions.end()) {
    if (right == b.versions.end() ||
        (left != a.versions.end() && NewerThan(left->dot, right->dot))) {
      if (!b.context.Covers(left->dot)) merged.versions.push_back(*left);
      ++left;
    } else if (left == a.versions.end() || NewerThan(right->dot, left->dot)) {
      if (!a.context.Covers(right->dot)) merged.versions.push_back(*right);
      ++right;
    } else {
      merged.versions.push_back(MoreBuried(*left++, *right++));
    }
  }
  return merged;
}

Record Put(const Record& record, const Context& seen, Version version) {
  const Dot dot = version.dot;
  CHECK(!record.context.Covers(dot));
  CHECK(!seen.Covers(dot));
  if (version.kind == Kind::kTombstone) version.Bury();
  Record next;
  next.context = record.context;
  next.context.Merge(seen);
  next.context.Add(dot);
  // Newest first: the siblings that are newer, the version itself, the siblings that are older.
  const auto keep = [&](bool newer) {
    for (const Version& old : record.versions) {
      if (seen.Covers(old.dot) || NewerThan(old.dot, dot) != newer) continue;
      next.versions.push_back(old);
    }
  };
  keep(true);
  next.versions.push_back(std::move(version));
  keep(false);
  return next;
}

const Version* Newest(const Record& record) {
  const Version* newest = nullptr;
  bool is_overtaken = false;  // by another guarded version
  for (const Version& version : record.versions) {
    if (version.guarded && std::exchange(is_overtaken, true)) continue;
    if (newest == nullptr || RankOf(version) > RankOf(*newest)) newest = &version;
  }
  return newest;
}

const Version* NewestLive(const Record& record, uint64_t now_ms) {
  const Version* newest = Newest(record);
  return newest != nullptr && !newest->DeadAt(now_ms) ? newest : nullptr;
}

bool NeedsMerge(const Record& record) {
  return std::ranges::any_of(record.versions, [&](const Version& version) {
    return AncestorOf(version) != 0 &&
           (record.versions.size() > 1 || CollectionHead::Of(version).is_empty);
  });
}

bool IsMergeDue(const Record& record) {
  if (!NeedsMerge(record)) return false;
  const Version* const newest = Newest(record);
  Kind kind = newest->kind;
  for (const Version& version : record.versions) {
    if (&version == newest || version.kind == Kind::kTombstone || !version.IsClients()) continue;
    if (kind == Kind::kTombstone) kind = version.kind;
    if (version.kind != kind || AncestorOf(version) == 0) return false;
  }
  return true;
}

bool KnowsNoMoreThan(const Record& record, const Context& context) {
  return context.CoversAll(record.context);
}

Record DropUpTo(Record record, uint64_t watermark) {
  // Newest first, so all that is dead stands at the end.
  while (!record.versions.empty() && record.versions.back().dot.time <= watermark) {
    record.versions.pop_back();
  }
  for (Version& version : record.versions) {
    if (HasFlushedTree(version, watermark)) BuryAtItsRank(version);
  }
  record.context.DropUpTo(watermark);
  return record;
}

bool HasFlushedTree(const Version& version, uint64_t watermark) {
  if (!IsCollection(version.kind)) return false;
  const uint64_t born = CollectionHead::Of(version).tree.time;
  return born != 0 && born <= watermark;
}

Record Settled(const Record& record) {
  Record settled;
  const bool is_dead = std::ranges::all_of(
      record.versions, [](const Version& version) { return version.kind == Kind::kTombstone; });
  if (is_dead) return settled;
  settled.versions = record.versions;
  for (const Version& version : record.versions) settled.context.Add(version.dot);
  return settled;
}

bool BuryExpired(Record* record, uint64_t now_ms) {
  bool changed = false;
  for (Version& version : record->versions) {
    if (version.kind == Kind::kTombstone || !version.DeadAt(now_ms)) continue;
    BuryAtItsRank(version);
    changed = true;
  }
  return changed;
}

size_t StringBytesOf(const Record& record) {
  size_t bytes = 0;
  for (const Version& version : record.versions) {
    if (version.kind == Kind::kString) bytes += version.payload.size();
  }
  return bytes;
}

size_t Record::MemoryBytes() const {
  const size_t inside = std::string().capacity();  // payloads up to this length lie in the object
  size_t bytes = sizeof(Record) + context.HeapBytes();
  if (versions.capacity() > 1) bytes += versions.capacity() * sizeof(Version);
  for (const Version& version : versions) {
    const size_t capacity = version.payload.capacity();
    if (capacity > inside) bytes += capacity + 1;
  }
  return bytes;
}

}  // namespace kindred
