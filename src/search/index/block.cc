#include "index/block.h"

#include <algorithm>
#include <utility>
#include <vector>

namespace kindred::search {

namespace {

// To pass over so many blocks costs about as much as a look-up.
constexpr uint32_t kPassedBlocksMax = 6;

uint32_t IdOfBlockKey(std::string_view key) {
  return ByteReader(key.substr(key.size() - sizeof(uint32_t))).U32();
}

struct BlockChange {
  size_t offset = 0;
  bool is_set = false;
  std::string_view value;
};

// The last change of each offset, in the order of the offsets.
void ParseChanges(std::string_view bytes, std::vector<BlockChange>* changes) {
  changes->clear();
  for (ByteReader in(bytes); in.remaining() > 0;) {
    const BlockChange change = {in.U8(), in.U8() != 0, in.Bytes()};
    const auto place = std::ranges::lower_bound(*changes, change.offset, {}, &BlockChange::offset);
    if (place != changes->end() && place->offset == change.offset) {
      *place = change;
    } else {
      changes->insert(place, change);
    }
  }
}

void ApplyChanges(std::string_view before, std::span<const BlockChange> changes,
                  std::string* after) {
  after->clear();
  ByteWriter out(after);
  size_t next = 0, next_before = 0;                 // the offsets that a gap of 0 stands for
  const char *run = before.data(), *run_end = run;  // of entries that keep their bytes
  const auto write = [&](const BlockChange& entry) {
    after->append(std::exchange(run, run_end), run_end);
    if (!entry.is_set) return;
    out.U8(entry.offset - std::exchange(next, entry.offset + 1));
    out.Bytes(entry.value);
  };
  auto change = changes.begin();
  ForEachInBlock(before, [&](size_t offset, std::string_view value) {
    while (change != changes.end() && change->offset < offset) write(*change++);
    const bool stays = change == changes.end() || change->offset != offset;
    if (stays && next == next_before) {
      next = offset + 1;
    } else {
      write({offset, stays, value});
      run = value.data() + value.size();
    }
    run_end = value.data() + value.size();
    next_before = offset + 1;
  });
  std::for_each(change, changes.end(), write);
  after->append(run, run_end);
}

}  // namespace

std::string BlockKey(std::string_view prefix, uint32_t id) {
  std::string key(prefix);
  ByteWriter(&key).U32(id);
  return key;
}

void ReadBlocks(IndexReader& reader, std::string_view prefix, std::span<const uint32_t> ids,
                Deadline& deadline,
                absl::FunctionRef<void(uint32_t id, std::string_view block)> visit) {
  std::string bytes;
  for (size_t first = 0, end = 1; first < ids.size(); first = end++) {
    while (end < ids.size() && ids[end] - ids[end - 1] <= kPassedBlocksMax) ++end;
    deadline.Spend(kPassedBlocksMax);
    if (end == first + 1) {
      if (reader.Get(BlockKey(prefix, ids[first]), &bytes)) visit(ids[first], bytes);
      continue;
    }
    const auto read = [&](std::string_view key, std::string_view block) {
      deadline.Spend();
      const uint32_t id = IdOfBlockKey(key);
      while (first + 1 < end && ids[first] < id) ++first;
      if (ids[first] == id) visit(id, block);
      return id < ids[end - 1];
    };
    reader.Scan(BlockKey(prefix, ids[first]), BlockKey(prefix, ids[end - 1] + 1), read);
  }
}

void BlockChanges::Set(std::string_view prefix, uint64_t number,
                       std::optional<std::string_view> value) {
  ByteWriter(&key_.assign(prefix)).U32(number / block_size_);
  ByteWriter out(&changes_[key_]);
  out.U8(number % block_size_);
  out.U8(value.has_value());
  out.Bytes(value.value_or(""));
}

// In the order of the keys, one look-up finds in the caches what the last has left there.
void BlockChanges::Store(IndexReader& reader, IndexBatch& batch,
                         absl::FunctionRef<bool(uint64_t number)> may_exist) const {
  std::vector<std::pair<std::string_view, std::string_view>> sorted(changes_.begin(),
                                                                    changes_.end());
  std::sort(sorted.begin(), sorted.end());
  std::vector<BlockChange> changes;
  std::string before, after;
  for (const auto& [key, bytes] : sorted) {
    if (!may_exist(IdOfBlockKey(key) * block_size_) || !reader.Get(key, &before)) before.clear();
    ParseChanges(bytes, &changes);
    ApplyChanges(before, changes, &after);
    if (after != before) after.empty() ? batch.Delete(key) : batch.Put(key, after);
  }
}

}  // namespace kindred::search
