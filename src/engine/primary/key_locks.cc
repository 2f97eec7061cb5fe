#include "primary/key_locks.h"

#include <algorithm>

#include "base/check.h"
#include "base/hash.h"

namespace kindred {

namespace {

const std::string& DecisionOf(const OperationBatch& batch) {
  return batch.operations.front()->job.commands->decision;
}

}  // namespace

KeyLocks::KeyLocks(const Stripe& stripe, const Settings& settings)
    : stripe_(stripe), queues_(settings.waiting_ops_max, settings.rules.batch_in_order) {}

bool KeyLocks::Enqueue(const OperationPtr& operation) { return queues_.Add(operation); }

void KeyLocks::EnqueueFirst(const OperationPtr& operation) { queues_.AddFirst(operation); }

std::vector<OperationPtr> KeyLocks::TakeLate(uint64_t now_ms) { return queues_.TakeLate(now_ms); }

void KeyLocks::Claim(CachedRecord* key) { queues_.Claim(key); }

void KeyLocks::Unclaim(CachedRecord* key) { queues_.Unclaim(key); }

bool KeyLocks::IsFree(CachedRecord* key) const { return queues_.IsFree(key); }

OperationBatch& KeyLocks::At(uint64_t number) const { return *holders_.at(number); }

OperationBatch* KeyLocks::LockNext() {
  OperationPtr first = queues_.Next();
  if (first == nullptr) return nullptr;
  const uint64_t number = queues_.HolderOf(first->entries.front());
  std::unique_ptr<OperationBatch>& batch = holders_[number];
  CHECK(batch == nullptr);
  batch = std::make_unique<OperationBatch>(stripe_, first->entries);
  batch->number = number;
  batch->operations.push_back(std::move(first));
  return batch.get();
}

void KeyLocks::Extend(OperationBatch& batch, CachedRecord* key) {
  queues_.Take(key, batch.number);
  batch.base.Add(key);
}

void KeyLocks::Release(OperationBatch& batch) {
  SLOW_CHECK(std::ranges::none_of(batch.base.entries(),
                                  [this](CachedRecord* key) { return IsFree(key); }));
  const uint64_t number = batch.number;
  queues_.Release(batch.base.entries());
  if (batch.state == BatchState::kHeld) held_.erase({Hash64(DecisionOf(batch)), number});
  holders_.erase(number);
}

void KeyLocks::Hold(OperationBatch& batch) {
  CHECK(batch.answered());
  batch.state = BatchState::kHeld;
  held_.emplace(Hash64(DecisionOf(batch)), batch.number);
}

std::vector<OperationBatch*> KeyLocks::HeldFor(const std::string& decision) const {
  std::vector<OperationBatch*> batches;
  if (held_.empty()) return batches;
  const uint64_t hash = Hash64(decision);
  for (auto each = held_.lower_bound({hash, 0}); each != held_.end() && each->first == hash;
       ++each) {
    OperationBatch& batch = At(each->second);
    if (IsHeldFor(batch, decision)) batches.push_back(&batch);
  }
  return batches;
}

bool KeyLocks::IsHeldFor(const OperationBatch& batch, const std::string& decision) {
  return batch.state == BatchState::kHeld && DecisionOf(batch) == decision;
}

void KeyLocks::ReleaseSome(OperationBatch& batch, CachedRecords* wanted) {
  CachedRecords still_locked;
  for (CachedRecord* key : batch.base.entries()) {
    if (const auto found = std::ranges::find(*wanted, key); found != wanted->end()) {
      wanted->erase(found);
      queues_.Release({&key, 1});
    } else {
      still_locked.push_back(key);
    }
  }
  batch.base.Reset(std::move(still_locked));
}

OperationBatch* KeyLocks::Find(uint64_t number) const {
  const auto found = holders_.find(number);
  return found == holders_.end() ? nullptr : found->second.get();
}

std::vector<OperationBatch*> KeyLocks::HoldersOf(const CachedRecords& entries) const {
  std::vector<OperationBatch*> holders;
  for (CachedRecord* entry : entries) {
    if (const uint64_t number = queues_.HolderOf(entry)) holders.push_back(&At(number));
  }
  std::ranges::sort(holders, {}, &OperationBatch::number);
  holders.erase(std::unique(holders.begin(), holders.end()), holders.end());
  return holders;
}

}  // namespace kindred
