#include "primary/key_queues.h"

#include <algorithm>
#include <utility>

#include "base/check.h"

namespace kindred {

KeyQueues::Queue& KeyQueues::Of(CachedRecord* entry) {
  std::unique_ptr<Queue>& queue = queues_[entry];
  if (queue == nullptr) {
    queue = std::make_unique<Queue>();
    queue->entry = entry;
    ++entry->pins;
  }
  return *queue;
}

void KeyQueues::Look(Queue& queue) {
  if (!std::exchange(queue.is_listed, true)) to_look_.push_back(&queue);
}

bool KeyQueues::Add(const OperationPtr& operation) {
  const bool full = std::ranges::any_of(operation->entries, [this](const CachedRecord* entry) {
    const auto found = queues_.find(entry);
    return found != queues_.end() && found->second->waiting.size() >= waiting_max_;
  });
  if (!full) Place(operation, false);
  return !full;
}

void KeyQueues::AddFirst(const OperationPtr& operation) { Place(operation, true); }

void KeyQueues::Place(const OperationPtr& operation, bool first) {
  CHECK(!operation->entries.empty());
  if (operation->number == 0) operation->number = ++last_number_;
  due_ms_ = std::min(due_ms_, operation->deadline_ms);
  for (CachedRecord* entry : operation->entries) {
    Queue& queue = Of(entry);
    first ? queue.waiting.push_front(operation) : queue.waiting.push_back(operation);
    Look(queue);
  }
}

bool KeyQueues::IsFirstOfAll(const OperationPtr& operation) {
  return std::ranges::all_of(operation->entries, [&](CachedRecord* entry) {
    const Queue& queue = Of(entry);
    return !queue.is_taken && queue.waiting.front() == operation;
  });
}

OperationPtr KeyQueues::Next() {
  while (!to_look_.empty()) {
    Queue& queue = *to_look_.back();
    to_look_.pop_back();
    queue.is_listed = false;
    if (queue.is_taken) continue;
    if (queue.waiting.empty()) {
      --queue.entry->pins;
      queues_.erase(queue.entry);
      continue;
    }
    OperationPtr first = queue.waiting.front();
    if (!IsFirstOfAll(first)) continue;
    for (CachedRecord* entry : first->entries) {
      Queue& each = Of(entry);
      each.waiting.pop_front();
      each.is_taken = true;
    }
    return first;
  }
  return nullptr;
}

const Operation* KeyQueues::FirstOf(const CachedRecord* entry) const {
  const auto found = queues_.find(entry);
  const bool waits = found != queues_.end() && !found->second->waiting.empty();
  return waits ? found->second->waiting.front().get() : nullptr;
}

OperationPtr KeyQueues::TakeFirstOf(const CachedRecord* entry) {
  Queue& queue = *queues_.at(entry);
  OperationPtr first = std::move(queue.waiting.front());
  CHECK(first->entries.size() == 1);
  queue.waiting.pop_front();
  return first;
}

void KeyQueues::Release(std::span<CachedRecord* const> entries) {
  for (CachedRecord* entry : entries) {
    Queue& queue = Of(entry);
    CHECK(queue.is_taken);
    queue.is_taken = false;
    Look(queue);
  }
}

std::vector<OperationPtr> KeyQueues::TakeLate(uint64_t now_ms) {
  std::vector<OperationPtr> late;
  if (now_ms < due_ms_) return late;
  due_ms_ = UINT64_MAX;
  for (const auto& each : queues_) {
    std::erase_if(each.second->waiting, [&](const OperationPtr& operation) {
      const bool is_late = operation->deadline_ms <= now_ms;
      if (is_late) late.push_back(operation);
      if (!is_late) due_ms_ = std::min(due_ms_, operation->deadline_ms);
      return is_late;
    });
  }
  // An operation on several keys was in several queues.
  std::ranges::sort(late, {}, [](const OperationPtr& operation) { return operation->number; });
  late.erase(std::unique(late.begin(), late.end()), late.end());
  for (const OperationPtr& operation : late) {
    for (CachedRecord* entry : operation->entries) Look(Of(entry));
  }
  return late;
}

}  // namespace kindred
