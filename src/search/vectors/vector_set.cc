#include "vectors/vector_set.h"

#include <algorithm>
#include <limits>
#include <utility>

#include "absl/container/flat_hash_set.h"
#include "base/hash.h"
#include "vectors/distance.h"

namespace kindred::search {

namespace {

constexpr size_t kSlotOverheadBytes = 160;
// Fewer erasures are not worth a rebuild.
constexpr size_t kErasuresMin = 256;

}  // namespace

void VectorSet::FairMutex::lock_shared() {
  const std::lock_guard turn(turnstile_);
  shared_mutex::lock_shared();
}

void VectorSet::FairMutex::lock() {
  const std::lock_guard turn(turnstile_);
  shared_mutex::lock();
}

bool VectorSet::NeedsLoading() const {
  if (state_ != State::kTooLarge) return state_ != State::kComplete;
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

bool VectorSet::Charge(size_t bytes) {
  if (!budget_.HasRoom(bytes)) {
    retry_bytes_ = (bytes_ + bytes) * 5 / 4;
    retry_erasures_ = std::max(kErasuresMin, slot_of_.size());
    state_ = State::kTooLarge;
    return false;
  }
  budget_.used += bytes;
  bytes_ += bytes;
  return true;
}

bool VectorSet::AddFreeSlot() {
  size_t bytes = kSlotOverheadBytes + options_.bytes();
  if (options_.is_hnsw)
    bytes += HnswGraph::BytesPerSlot(options_) + (graph_ ? 0 : HnswGraph::kEmptyBytes);
  if (!Charge(bytes)) return false;
  if (options_.is_hnsw && !graph_) graph_.emplace(options_);
  free_slots_.push_back(slots_.size());
  slots_.emplace_back().vector.resize(options_.bytes());
  return true;
}

uint32_t VectorSet::Allocate(std::string_view key) {
  const auto known = slot_of_.find(key);
  if (free_slots_.empty() && !AddFreeSlot()) return kNoSlot;
  if (known == slot_of_.end() && !Charge(key.size())) return kNoSlot;
  const uint32_t number = free_slots_.back();
  free_slots_.pop_back();
  Slot& slot = slots_[number];
  if (known == slot_of_.end()) {
    slot.key = key;
    slot_of_[slot.key] = slot.first = number;
    slot.next = kNoSlot;
  } else {
    slot.first = known->second;
    slot.next = std::exchange(slots_[slot.first].next, number);
  }
  ++size_;
  return number;
}

void VectorSet::Assign(uint32_t number, std::string_view vector) {
  Slot& slot = slots_[number];
  std::ranges::copy(vector, slot.vector.begin());
  slot.savings = savings_;
  if (!graph_) return;
  graph_->Put(number, slot.vector.data());
  ++unsaved_;
}

void VectorSet::Release(uint32_t number) {
  slots_[number].first = kNoSlot;
  free_slots_.push_back(number);
  if (graph_) graph_->Erase(number);
  --size_;
}

size_t VectorSet::Put(std::string_view key, std::string_view vectors, const Lifetime& lifetime) {
  const size_t bytes = options_.bytes();
  if (state_ == State::kTooLarge || is_restoring_ || vectors.size() < bytes) return 0;
  const std::lock_guard lock(mutex_);
  const auto known = slot_of_.find(key);
  const bool is_known = known != slot_of_.end();
  const uint32_t first = is_known ? known->second : Allocate(key);
  if (first == kNoSlot) return 0;
  slots_[first].lifetime = lifetime;
  bool stays = false;
  for (size_t at = 0; is_known && !stays && at < vectors.size(); at += bytes)
    stays = vectors.substr(at, bytes) == slots_[first].view();
  if (!stays) Assign(first, vectors.substr(0, bytes));
  size_t inserted = stays ? 0 : 1;
  if (vectors.size() > bytes || slots_[first].next != kNoSlot) {
    slots_[first].version = 0;
    mutex_.unlock();
    inserted += PutOthers(first, vectors);
    mutex_.lock();
  }
  if (state_ != State::kTooLarge) slots_[first].version = Hash64(vectors);
  return inserted;
}

// Vectors that the key already has keep their slots. Searches wait for one insertion at a time.
size_t VectorSet::PutOthers(uint32_t first, std::string_view vectors) {
  const size_t bytes = options_.bytes();
  absl::flat_hash_set<std::string_view> lacking;
  for (size_t at = 0; at + bytes <= vectors.size(); at += bytes)
    lacking.insert(vectors.substr(at, bytes));
  lacking.erase(slots_[first].view());
  for (uint32_t* link = &slots_[first].next; *link != kNoSlot;) {
    Slot& slot = slots_[*link];
    if (lacking.erase(slot.view()) > 0) {
      link = &slot.next;
    } else {
      const std::lock_guard lock(mutex_);
      Release(std::exchange(*link, slot.next));
    }
  }
  const size_t count = lacking.size();
  for (size_t at = 0; !lacking.empty(); at += bytes) {
    if (lacking.erase(vectors.substr(at, bytes)) == 0) continue;
    const std::lock_guard lock(mutex_);
    const uint32_t number = Allocate(slots_[first].key);
    if (number == kNoSlot) break;
    Assign(number, vectors.substr(at, bytes));
  }
  return count;
}

void VectorSet::Erase(std::string_view key) {
  if (retry_erasures_ > 0) --retry_erasures_;
  const std::lock_guard lock(mutex_);
  const auto known = slot_of_.find(key);
  if (known == slot_of_.end()) return;
  const uint32_t first = known->second;
  slot_of_.erase(known);
  std::string().swap(slots_[first].key);
  for (uint32_t number = first; number != kNoSlot; number = slots_[number].next) Release(number);
  budget_.used -= key.size();
  bytes_ -= key.size();
}

std::shared_ptr<VectorSet> VectorSet::Successor() const {
  const bool has_overflowed = state_ == State::kTooLarge && bytes_ > 0;
  const bool is_sparse = !is_restoring_ && free_slots_.size() >= std::max(kErasuresMin, 3 * size_);
  if (!has_overflowed && !is_sparse && state_ != State::kDamaged) return nullptr;
  auto successor = std::make_shared<VectorSet>(options_, budget_);
  // It replaces the stored graph, however small its own is.
  successor->is_restoring_ = false;
  successor->unsaved_ = options_.is_hnsw ? kUnsavedMin : 0;
  if (has_overflowed) {
    successor->state_ = State::kTooLarge;
    successor->retry_bytes_ = retry_bytes_.load();
    successor->retry_erasures_ = retry_erasures_.load();
  }
  return successor;
}

double VectorSet::DistanceOfKey(uint32_t first, std::string_view vector) const {
  double nearest = std::numeric_limits<double>::infinity();
  for (uint32_t number = first; number != kNoSlot; number = slots_[number].next)
    nearest = std::min(nearest, Distance(options_, vector.data(), slots_[number].vector.data()));
  return nearest;
}

std::optional<double> VectorSet::DistanceOf(std::string_view key, std::string_view vector,
                                            std::optional<uint64_t> version) const {
  const ReaderLock lock(mutex_);
  const auto known = slot_of_.find(key);
  if (known == slot_of_.end()) return std::nullopt;
  if (version && *version != slots_[known->second].version) return std::nullopt;
  return DistanceOfKey(known->second, vector);
}

std::vector<Neighbor> VectorSet::Nearest(std::string_view vector, size_t count) const {
  const ReaderLock lock(mutex_);
  std::vector<Neighbor> found;
  if (!graph_) return found;
  absl::flat_hash_set<uint32_t> seen;
  for (const auto& [distance, number] : graph_->Nearest(vector.data(), count)) {
    const Slot& slot = slots_[slots_[number].first];
    if (slot.next == kNoSlot) {
      found.push_back({distance, slot.key, slot.lifetime});
    } else if (seen.insert(slot.first).second) {
      // The graph may have missed the key's nearest vector.
      found.push_back({DistanceOfKey(slot.first, vector), slot.key, slot.lifetime});
    }
  }
  if (!seen.empty()) std::ranges::sort(found, {}, &Neighbor::distance);
  return found;
}

bool VectorSet::Scan(std::string_view vector, double radius, size_t first, size_t count,
                     std::vector<Neighbor>* found) const {
  const ReaderLock lock(mutex_);
  for (size_t i = first; i < std::min(first + count, slots_.size()); ++i) {
    const Slot& slot = slots_[i];
    if (slot.first != i) continue;
    const double distance = DistanceOfKey(i, vector);
    if (distance <= radius) found->push_back({distance, slot.key, slot.lifetime});
  }
  return first < slots_.size();
}

}  // namespace kindred::search
