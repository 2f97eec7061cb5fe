#include "history/write_history.h"

#include <algorithm>
#include <cstring>

#include "base/bytes.h"

namespace kindred {
namespace {

constexpr size_t kChunkBytes = (size_t{32} << 10) - 1;
// Beyond so many bytes, entries stay only about as long as a failover may take.
constexpr size_t kLongKeptBytes = size_t{16} << 20;
constexpr uint64_t kBusyKeptMs = 5000;
// Of one answer. The asker asks again from where it has ended.
constexpr size_t kToldBytesMax = size_t{1} << 20;

}  // namespace

WriteHistory::WriteHistory(size_t bytes_max) : bytes_max_(bytes_max) {}

void WriteHistory::Add(std::string_view entry, uint64_t now_ms) {
  HistoryEntry decoded;
  if (entry.size() > bytes_max_ || !HistoryEntry::Decode(entry, &decoded)) return;
  const auto [first, last] = std::ranges::minmax(
      decoded.links, {}, [](const HistoryEntry::Link& link) { return link.version.time; });
  std::string entries;
  ByteWriter(&entries).Bytes(entry);
  AddAll(entries, first.version.time, last.version.time, now_ms);
}

void WriteHistory::AddAll(std::string_view entries, uint64_t first, uint64_t last,
                          uint64_t now_ms) {
  if (entries.size() > bytes_max_) return;
  std::lock_guard lock(mutex_);
  if (chunks_.empty() || chunks_.back().bytes.size() + entries.size() > kChunkBytes) {
    chunks_.emplace_back().bytes.reserve(std::max(kChunkBytes, entries.size()));
    bytes_ += chunks_.back().bytes.capacity();
  }
  Chunk& chunk = chunks_.back();
  chunk.first_time = std::min(chunk.first_time, first);
  chunk.last_time = std::max(chunk.last_time, last);
  chunk.bytes.append(entries);
  chunk.added_ms = now_ms;
  while (bytes_ > bytes_max_) DropOldestLocked();
}

void WriteHistory::ForgetOld(uint64_t now_ms) {
  std::lock_guard lock(mutex_);
  const auto kept_ms = [this]() REQUIRES(mutex_) {
    return bytes_ > kLongKeptBytes ? kBusyKeptMs : kKeptMs;
  };
  while (!chunks_.empty() && chunks_.front().added_ms + kept_ms() < now_ms) DropOldestLocked();
}

void WriteHistory::DropOldestLocked() {
  bytes_ -= chunks_.front().bytes.capacity();
  chunks_.pop_front();
}

std::string_view WriteHistory::FindLocked(const Dot& version, HistoryEntry* entry) const {
  const uint64_t time = BigEndian(version.time);
  for (auto chunk = chunks_.rbegin(); chunk != chunks_.rend(); ++chunk) {
    if (version.time < chunk->first_time || version.time > chunk->last_time) continue;
    // Only an entry that has the bytes of the time is decoded.
    const char* const end = chunk->bytes.data() + chunk->bytes.size();
    for (ByteReader in(chunk->bytes); in.remaining() > 0;) {
      const void* const hit = memmem(end - in.remaining(), in.remaining(), &time, sizeof(time));
      if (hit == nullptr) break;
      std::string_view bytes;
      while (end - in.remaining() <= hit) bytes = in.Bytes();
      if (HistoryEntry::Decode(bytes, entry) &&
          std::ranges::count(entry->links, version, &HistoryEntry::Link::version) > 0)
        return bytes;
    }
  }
  return {};
}

Dot WriteHistory::Walk(Dot head, uint64_t since, Visit visit) const {
  std::lock_guard lock(mutex_);
  HistoryEntry entry;
  while (head.time > since) {
    const std::string_view bytes = FindLocked(head, &entry);
    if (bytes.empty()) break;
    visit(entry, bytes);
    head = std::ranges::find(entry.links, head, &HistoryEntry::Link::version)->parent;
  }
  return head;
}

HistoryTell WriteHistory::OnAsk(const HistoryAsk& ask) const {
  HistoryTell tell;
  size_t told = 0;
  Walk(ask.version, ask.since, [&](const HistoryEntry&, std::string_view bytes) {
    if (told < kToldBytesMax) told += tell.entries.emplace_back(bytes).size();
  });
  return tell;
}

// Several replicas answer, mostly with the same.
void WriteHistory::OnTell(const HistoryTell& tell, uint64_t now_ms) {
  const auto lacks = [this](const Dot& version) {
    std::lock_guard lock(mutex_);
    HistoryEntry known;
    return FindLocked(version, &known).empty();
  };
  HistoryEntry entry;
  for (const std::string& bytes : tell.entries) {
    if (HistoryEntry::Decode(bytes, &entry) && lacks(entry.links.front().version))
      Add(bytes, now_ms);
  }
}

}  // namespace kindred
