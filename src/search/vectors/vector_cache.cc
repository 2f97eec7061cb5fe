#include "vectors/vector_cache.h"

#include <algorithm>
#include <vector>

#include "vectors/vector_set.h"

namespace kindred::search {

size_t VectorCache::BytesOf(uint64_t index_id) const {
  const std::lock_guard lock(mutex_);
  size_t bytes = 0;
  for (const auto& [id, set] : sets_) bytes += id.first == index_id ? set->bytes() : 0;
  return bytes;
}

bool VectorCache::NeedsLoading(const IndexDefinition& index) {
  for (size_t i = 0; i < index.fields.size(); ++i) {
    if (index.fields[i].type == FieldType::kVector && SetOf(index, i)->NeedsLoading()) return true;
  }
  return false;
}

void VectorCache::Retain(std::span<const uint64_t> index_ids) {
  std::vector<std::shared_ptr<VectorSet>> dropped;  // They are freed without the lock.
  const std::lock_guard lock(mutex_);
  std::erase_if(sets_, [&](const auto& entry) {
    if (std::ranges::count(index_ids, entry.first.first) > 0) return false;
    dropped.push_back(entry.second);
    return true;
  });
}

std::shared_ptr<VectorSet> VectorCache::SetOf(const IndexDefinition& index, size_t field) {
  const std::lock_guard lock(mutex_);
  std::shared_ptr<VectorSet>& set = sets_[{index.data_id(), field}];
  if (set == nullptr) set = std::make_shared<VectorSet>(index.fields[field].vector, budget_);
  return set;
}

void VectorCache::Renew(const IndexDefinition& index, size_t field) {
  std::shared_ptr<VectorSet> successor = SetOf(index, field)->Successor();
  if (successor == nullptr) return;
  const std::lock_guard lock(mutex_);
  sets_[{index.data_id(), field}].swap(successor);
}

}  // namespace kindred::search
