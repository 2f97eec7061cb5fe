// Saves and restores the graph of a VectorSet.
#include <algorithm>
#include <optional>
#include <string>
#include <string_view>

#include "absl/container/flat_hash_map.h"
#include "base/bytes.h"
#include "base/hash.h"
#include "vectors/vector_set.h"

namespace kindred::search {

namespace {

// A graph is saved when one in so many of its vectors is new. A restart inserts those again.
constexpr size_t kUnsavedShare = 16;
// A part ends at either, as it is saved or restored in one step.
constexpr size_t kPartBytesMax = size_t{64} << 10;
constexpr size_t kPartVectorBytesMax = size_t{4} << 20;

// Finds stored vectors by their hashes. It keeps those of the last key.
class VectorFinder {
 public:
  VectorFinder(size_t bytes, VectorSet::ReadVectors read) : bytes_(bytes), read_(read) {}

  // Empty: the key no longer has it. `key` outlives the finder.
  std::string_view Find(std::string_view key, uint64_t hash) {
    if (key != key_) {
      key_ = key;
      vectors_ = read_(key);
      by_hash_.clear();
      for (std::string_view rest = vectors_; rest.size() >= bytes_; rest.remove_prefix(bytes_))
        by_hash_[Hash64(rest.substr(0, bytes_))] = rest.substr(0, bytes_);
    }
    return by_hash_[hash];
  }

 private:
  const size_t bytes_;
  const VectorSet::ReadVectors read_;
  std::optional<std::string_view> key_;
  std::string vectors_;
  absl::flat_hash_map<uint64_t, std::string_view> by_hash_;
};

}  // namespace

bool VectorSet::NeedsSaving() const {
  return is_complete() &&
         (next_part_ > 0 || unsaved_ >= std::max(kUnsavedMin, size_ / kUnsavedShare));
}

std::string VectorSet::SavePart() {
  if (next_part_ == 0) {
    ++savings_;
    unsaved_ = next_saved_slot_ = 0;
  }
  const size_t count = graph_ && !graph_->is_broken() ? slots_.size() : 0;
  const size_t end = std::min(count, next_saved_slot_ + kPartVectorBytesMax / options_.bytes());
  std::string part;
  for (ByteWriter out(&part); next_saved_slot_ < end && part.size() < kPartBytesMax;
       ++next_saved_slot_) {
    const Slot& slot = slots_[next_saved_slot_];
    // The earlier parts lack the links to a slot that has changed since.
    const bool is_kept = slot.first != kNoSlot && slot.savings != savings_;
    out.U8(is_kept);
    if (is_kept) {
      out.Bytes(slots_[slot.first].key);
      out.U64(Hash64(slot.view()));
    }
    graph_->WriteLinks(next_saved_slot_, out);
  }
  next_part_ = next_saved_slot_ < count ? next_part_ + 1 : 0;
  return part;
}

bool VectorSet::RestorePart(std::string_view part, ReadVectors read) {
  const std::lock_guard lock(mutex_);
  ++next_part_;
  VectorFinder finder(options_.bytes(), read);
  ByteReader in(part);
  while (in.remaining() > 0) {
    std::string_view key, vector;
    if (in.U8() != 0) {
      key = in.Bytes();
      vector = finder.Find(key, in.U64());
    }
    if (!AddFreeSlot() || !graph_) return false;
    std::ranges::copy(vector, slots_.back().vector.begin());
    graph_->ReadLinks(slots_.back().vector.data(), in);
    if (vector.empty()) {
      graph_->Erase(slots_.size() - 1);
    } else if (Allocate(key) == kNoSlot) {
      return false;
    }
  }
  return in.ok();
}

void VectorSet::FinishRestoring(bool is_whole) {
  const std::lock_guard lock(mutex_);
  is_restoring_ = false;
  next_part_ = 0;
  if (state_ == State::kTooLarge) return;
  if (!is_whole || (graph_ && !graph_->CheckLinks())) state_ = State::kDamaged;
  if (state_ == State::kDamaged || !graph_) return;
  // Paths lead through erased slots, whose vectors are gone. That of a neighbor is near enough.
  for (const size_t number : free_slots_) {
    for (const uint32_t link : graph_->LinksOf(number)) {
      std::ranges::copy(slots_[link].vector, slots_[number].vector.begin());
      if (slots_[link].first != kNoSlot) break;
    }
  }
}

}  // namespace kindred::search
