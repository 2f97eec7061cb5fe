// Has the memory of keys' records at hand before their commands, or the messages about them, run. A
// look-up waits for memory at three places, one after the other: the cache's table, the entry, and
// the payload if that is open. Commands that run one by one wait one by one; here all keys wait
// together.
#include <algorithm>
#include <array>
#include <mutex>

#include "absl/container/inlined_vector.h"
#include "node/node.h"
#include "request/locate.h"
#include "store/keys.h"

namespace kindred {
namespace {

void Fetch(const void* begin, size_t bytes) {
  constexpr size_t kLine = 64;
  for (size_t at = 0; at < bytes; at += kLine) {
    __builtin_prefetch(static_cast<const char*>(begin) + at);
  }
}

// Of a long value the processor fetches the rest by itself.
constexpr size_t kPayloadBytesMax = 128;

class KeysAhead {
 public:
  KeysAhead(Stripes& stripes, const ClusterView& view) : stripes_(stripes), view_(view) {}

  // Beyond the most it is passed over.
  void Add(uint32_t vnode, std::string_view record_key) {
    if (count_ == Node::kKeysAheadMax) return;
    const auto known = view_.MemoryOf(vnode);
    Fetch(known.data(), known.size());
    to_lock_.push_back(stripes_.IndexOf(vnode));
    caches_[count_] = &stripes_[to_lock_.back()].cache();
    glances_[count_++] = RecordCache::GlanceOf(record_key);
  }

  void FetchRecords() {
    // In one order everywhere, as a flush takes them. Between the steps nothing may be taken or let
    // go: that would wait for all memory that was asked for.
    std::ranges::sort(to_lock_);
    to_lock_.erase(std::unique(to_lock_.begin(), to_lock_.end()), to_lock_.end());
    absl::InlinedVector<std::unique_lock<std::mutex>, Node::kKeysAheadMax> locks;
    for (uint32_t index : to_lock_) locks.emplace_back(stripes_[index].mutex());
    std::array<const CachedRecord*, Node::kKeysAheadMax> entries;
    for (size_t i = 0; i < count_; ++i) caches_[i]->FetchTable(glances_[i]);
    for (size_t i = 0; i < count_; ++i) entries[i] = caches_[i]->FetchEntry(glances_[i]);
    for (size_t i = 0; i < count_; ++i) {
      if (entries[i] == nullptr || entries[i]->record.versions.empty()) continue;
      const std::string& payload = entries[i]->record.versions.front().payload;
      Fetch(payload.data(), std::min(payload.size(), kPayloadBytesMax));
    }
  }

 private:
  Stripes& stripes_;
  const ClusterView& view_;
  size_t count_ = 0;
  std::array<const RecordCache*, Node::kKeysAheadMax> caches_{};
  std::array<RecordCache::Glance, Node::kKeysAheadMax> glances_;
  absl::InlinedVector<uint32_t, Node::kKeysAheadMax> to_lock_;
};

}  // namespace

void Node::LookAhead(std::span<const std::string_view> keys, uint8_t db) {
  const ClusterView& now = view();
  KeysAhead ahead(shared_.stripes(), now);
  db = now.topology().databases().Stored(db);
  for (std::string_view key : keys.first(std::min(keys.size(), kKeysAheadMax))) {
    const uint32_t vnode = LocateKey(now.topology(), key, db, &key_ahead_);
    ahead.Add(vnode, key_ahead_);
  }
  ahead.FetchRecords();
}

void Node::LookAhead(std::span<const Guarded> writes, const Turn& turn) {
  KeysAhead ahead(shared_.stripes(), *turn.view);
  for (const Guarded& write : writes.first(std::min(writes.size(), kKeysAheadMax))) {
    const std::string& key = write.items.front().key;
    ahead.Add(turn.view->VnodeOfRecordKey(key), key);
  }
  ahead.FetchRecords();
}

// Nobody has looked at them yet: they may say anything.
void Node::LookAhead(std::span<const Message> messages) {
  const ClusterView& now = view();
  KeysAhead ahead(shared_.stripes(), now);
  const auto add_first = [&](const auto* about) {
    if (about == nullptr || about->items.empty()) return;
    const std::string& key = about->items.front().key;
    if (SplitRecordKey(key).has_value()) ahead.Add(now.VnodeOfRecordKey(key), key);
  };
  for (const Message& message : messages) {
    add_first(message.GetIf<Guarded>());
    add_first(message.GetIf<Ask>());
    const auto* forward = message.GetIf<Forward>();
    if (forward == nullptr || forward->commands.empty()) continue;
    const Forward::Command& command = forward->commands.front();
    if (command.args.size() < 2) continue;
    const uint32_t vnode = LocateKey(now.topology(), command.args[1], command.db, &key_ahead_);
    ahead.Add(vnode, key_ahead_);
  }
  ahead.FetchRecords();
}

}  // namespace kindred
