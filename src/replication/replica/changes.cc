#include "replica/changes.h"

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "base/hash.h"

namespace kindred {
namespace {

void SortUnique(std::vector<uint32_t>* numbers) {
  std::sort(numbers->begin(), numbers->end());
  numbers->erase(std::unique(numbers->begin(), numbers->end()), numbers->end());
}

bool Has(const auto& list, const auto& value) {
  return std::find(list.begin(), list.end(), value) != list.end();
}

}  // namespace

Changes::Changes(uint64_t life) : life_(life) {}

uint32_t KeyNumber(std::string_view record_key) {
  return static_cast<uint32_t>(Hash64(record_key));
}

void Changes::Note(uint32_t vnode) {
  std::lock_guard lock(mutex_);
  ++changes_;
  remembered_.push_back(vnode);
  if (remembered_.size() > kRememberedMax) remembered_.pop_front();
}

void Changes::BeginWrite(uint64_t round, Write write) {
  std::lock_guard lock(mutex_);
  for (const Write::Key& key : write.keys) ++undecided_[key.number];
  writes_[round] = std::move(write);
}

bool Changes::TakeAnswer(Peer peer, Write* write) {
  const auto found = std::find(write->unanswered.begin(), write->unanswered.end(), peer);
  if (found == write->unanswered.end()) return false;
  write->unanswered.erase(found);
  return true;
}

// Who lacks a decided write has missed it. Who lacks one that was given up counts as behind until
// nobody can take it any more: who vouches has it then, or never will.
void Changes::Settle(Writes::iterator write) {
  Write& what = write->second;
  if (what.state == Write::State::kOpen) return;
  if (what.state == Write::State::kAbandoned && !what.unanswered.empty()) return;
  if (what.state == Write::State::kAbandoned) EndUndecided(what);
  if (what.state == Write::State::kAbandoned) NoteMissed(kSelf, what);
  for (Peer peer : what.lacking) {
    ++missed_[peer];
    if (what.state == Write::State::kDecided) NoteMissed(peer, what);
  }
  what.lacking.clear();
  if (what.unanswered.empty()) writes_.erase(write);
}

Changes::Keys Changes::OnAck(Peer peer, uint64_t round) {
  std::lock_guard lock(mutex_);
  const auto write = writes_.find(round);
  if (write == writes_.end() || !TakeAnswer(peer, &write->second)) return {};
  Keys keys;
  for (const Write::Key& key : write->second.keys) {
    if (!key.key.empty()) keys.push_back(key);
  }
  Settle(write);
  return keys;
}

void Changes::OnNack(Peer peer, uint64_t round) {
  std::lock_guard lock(mutex_);
  const auto write = writes_.find(round);
  if (write == writes_.end() || !TakeAnswer(peer, &write->second)) return;
  write->second.lacking.push_back(peer);
  Settle(write);
}

void Changes::OnLinkDown(Peer peer, uint32_t lane) {
  std::lock_guard lock(mutex_);
  std::vector<uint64_t> lost;
  for (auto& [round, write] : writes_) {
    if (write.lane != lane || !TakeAnswer(peer, &write)) continue;
    write.lacking.push_back(peer);
    lost.push_back(round);
  }
  for (uint64_t round : lost) Settle(writes_.find(round));
}

void Changes::EndWrite(uint64_t round, bool decided) {
  std::lock_guard lock(mutex_);
  const auto write = writes_.find(round);
  if (write == writes_.end()) return;
  CHECK(write->second.state == Write::State::kOpen);
  write->second.state = decided ? Write::State::kDecided : Write::State::kAbandoned;
  if (decided) EndUndecided(write->second);
  Settle(write);
}

void Changes::NoteMissed(Peer peer, const Write& write) {
  for (const Write::Key& key : write.keys)
    missed_writes_.Add(peer, write.vnode, key.key, write.sent_ms);
}

std::map<Peer, uint64_t> Changes::BehindSinceMs() const {
  std::lock_guard lock(mutex_);
  std::map<Peer, uint64_t> since_ms = missed_writes_.OldestMs();
  for (const auto& [round, write] : writes_) {
    if (write.state == Write::State::kAbandoned) continue;
    for (Peer peer : write.unanswered) {
      uint64_t& oldest = since_ms.try_emplace(peer, write.sent_ms).first->second;
      oldest = std::min(oldest, write.sent_ms);
    }
  }
  return since_ms;
}

// A write that was given up stays, as somebody may still take it.
void Changes::SweepUnanswered() {
  std::lock_guard lock(mutex_);
  std::vector<uint64_t> lost;
  for (auto& [round, write] : writes_) {
    if (write.state == Write::State::kOpen || ++write.sweeps != 2) continue;
    if (write.state == Write::State::kAbandoned) {
      NoteMissed(kSelf, write);
      continue;
    }
    write.lacking = std::exchange(write.unanswered, {});
    lost.push_back(round);
  }
  for (uint64_t round : lost) Settle(writes_.find(round));
}

void Changes::EndUndecided(const Write& write) {
  for (const Write::Key& key : write.keys) {
    const auto found = undecided_.find(key.number);
    if (--found->second == 0) undecided_.erase(found);
  }
}

bool Changes::HasUndecided(std::string_view record_key) const {
  std::lock_guard lock(mutex_);
  return undecided_.contains(KeyNumber(record_key));
}

bool Changes::HasAbandoned(uint32_t vnode) const {
  std::lock_guard lock(mutex_);
  return std::ranges::any_of(writes_, [vnode](const auto& each) {
    return each.second.vnode == vnode && each.second.state == Write::State::kAbandoned;
  });
}

Standing Changes::StandingForLocked(Peer peer) const {
  const auto missed = missed_.find(peer);
  return {life_, changes_, missed == missed_.end() ? 0 : missed->second};
}

Standing Changes::StandingFor(Peer peer) const {
  std::lock_guard lock(mutex_);
  return StandingForLocked(peer);
}

Lease Changes::LeaseFor(Peer peer, const Standing& known) const {
  std::lock_guard lock(mutex_);
  Lease lease;
  lease.standing = StandingForLocked(peer);
  const uint64_t forgotten = changes_ - remembered_.size();
  lease.all = known.life != life_ || known.missed != lease.standing.missed ||
              known.changes < forgotten || known.changes > changes_;
  if (!lease.all) {
    const auto heard = static_cast<std::ptrdiff_t>(known.changes - forgotten);
    lease.changed.assign(remembered_.begin() + heard, remembered_.end());
    SortUnique(&lease.changed);
  }
  for (const auto& [round, write] : writes_) {
    if (Has(write.unanswered, peer) || Has(write.lacking, peer)) {
      lease.closed.push_back(write.vnode);
    }
  }
  SortUnique(&lease.closed);
  return lease;
}

}  // namespace kindred
