#include "vectors/vector_set.h"

#include <algorithm>
#include <utility>

#include "vectors/distance.h"

namespace kindred::search {

namespace {

constexpr size_t kSlotOverheadBytes = 144;
// Fewer erasures are not worth a rebuild.
constexpr size_t kErasuresMin = 256;

}  // namespace

std::shared_lock<std::shared_mutex> VectorSet::LockToRead() const {
  const std::lock_guard turn(turnstile_);
  return std::shared_lock(mutex_);
}

std::unique_lock<std::shared_mutex> VectorSet::LockToWrite() {
  const std::lock_guard turn(turnstile_);
  return std::unique_lock(mutex_);
}

bool VectorSet::NeedsLoading() const {
  if (state_ != State::kTooLarge) return state_ == State::kLoading;
  return retry_erasures_ == 0 || budget_.HasRoom(retry_bytes_);
}

const std::string& VectorSet::ResumeLoading() {
  state_ = State::kLoading;
  return next_key_;
}

void VectorSet::PauseLoading(std::optional<std::string> next_key) {
  if (state_ != State::kLoading) return;
  if (!next_key) state_ = State::kComplete;
  next_key_ = std::move(next_key).value_or("");
}

std::optional<size_t> VectorSet::Allocate(std::string_view key) {
  size_t bytes = key.size();
  if (free_slots_.empty())
    bytes += kSlotOverheadBytes + options_.bytes() +
             (options_.is_hnsw ? HnswGraph::BytesPerSlot(options_) : 0);
  if (options_.is_hnsw && !graph_) bytes += HnswGraph::kEmptyBytes;
  if (!budget_.HasRoom(bytes)) {
    retry_bytes_ = (bytes_ + bytes) * 5 / 4;
    retry_erasures_ = std::max(kErasuresMin, size_.load());
    state_ = State::kTooLarge;
    return std::nullopt;
  }
  budget_.used += bytes;
  bytes_ += bytes;
  if (options_.is_hnsw && !graph_) graph_.emplace(options_);
  if (free_slots_.empty()) {
    free_slots_.push_back(slots_.size());
    slots_.emplace_back().vector.resize(options_.bytes());
  }
  const size_t number = free_slots_.back();
  free_slots_.pop_back();
  slots_[number].key = key;
  slot_of_[slots_[number].key] = number;
  ++size_;
  return number;
}

void VectorSet::Put(std::string_view key, std::string_view vector, const Lifetime& lifetime) {
  if (state_ == State::kTooLarge) return;
  const auto lock = LockToWrite();
  const auto known = slot_of_.find(key);
  const std::optional<size_t> number = known == slot_of_.end() ? Allocate(key) : known->second;
  if (!number) return;
  Slot& slot = slots_[*number];
  slot.lifetime = lifetime;
  if (slot.is_used && std::ranges::equal(slot.vector, vector)) return;
  slot.is_used = true;
  vector.copy(slot.vector.data(), slot.vector.size());
  if (graph_) graph_->Put(*number, slot.vector.data());
}

void VectorSet::Erase(std::string_view key) {
  if (retry_erasures_ > 0) --retry_erasures_;
  const auto lock = LockToWrite();
  const auto known = slot_of_.find(key);
  if (known == slot_of_.end()) return;
  const size_t number = known->second;
  slot_of_.erase(known);
  std::string().swap(slots_[number].key);
  slots_[number].is_used = false;
  free_slots_.push_back(number);
  if (graph_) graph_->Erase(number);
  budget_.used -= key.size();
  bytes_ -= key.size();
  --size_;
}

std::shared_ptr<VectorSet> VectorSet::Successor() const {
  const bool has_overflowed = state_ == State::kTooLarge && bytes_ > 0;
  if (!has_overflowed && free_slots_.size() < std::max(kErasuresMin, 3 * size_)) return nullptr;
  auto successor = std::make_shared<VectorSet>(options_, budget_);
  if (has_overflowed) {
    successor->state_ = State::kTooLarge;
    successor->retry_bytes_ = retry_bytes_.load();
    successor->retry_erasures_ = retry_erasures_.load();
  }
  return successor;
}

std::optional<double> VectorSet::DistanceOf(std::string_view key, std::string_view vector) const {
  const auto lock = LockToRead();
  const auto known = slot_of_.find(key);
  if (known == slot_of_.end()) return std::nullopt;
  return Distance(options_, vector.data(), slots_[known->second].vector.data());
}

std::vector<Neighbor> VectorSet::Nearest(std::string_view vector, size_t count) const {
  const auto lock = LockToRead();
  std::vector<Neighbor> found;
  if (!graph_) return found;
  for (const auto& [distance, number] : graph_->Nearest(vector.data(), count))
    found.push_back({distance, slots_[number].key, slots_[number].lifetime});
  return found;
}

bool VectorSet::Scan(std::string_view vector, double radius, size_t first, size_t count,
                     std::vector<Neighbor>* found) const {
  const auto lock = LockToRead();
  for (size_t i = first; i < std::min(first + count, slots_.size()); ++i) {
    const Slot& slot = slots_[i];
    if (!slot.is_used) continue;
    const double distance = Distance(options_, vector.data(), slot.vector.data());
    if (distance <= radius) found->push_back({distance, slot.key, slot.lifetime});
  }
  return first < slots_.size();
}

}  // namespace kindred::search
