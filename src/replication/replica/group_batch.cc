#include "replica/group_batch.h"

#include <algorithm>
#include <bitset>
#include <string>

#include "replica/stored_group.h"
#include "replica/undecided_groups.h"

namespace kindred {
namespace {

// Further shares begin another record. This bounds the cost of concluding them one by one.
constexpr size_t kRecordSharesMax = 128;
constexpr size_t kRecordBytesMax = size_t{32} << 10;
constexpr size_t kPackedShareBytesMax = size_t{8} << 10;  // a larger share has its own key
constexpr size_t kUsualRecordBytes = size_t{4} << 10;
constexpr size_t kGroupBatchBytesMax = size_t{1} << 20;  // then it is committed

}  // namespace

struct PartRecord {
  PartRecords* parts = nullptr;
  // Constant once it is stored.
  std::string decision;
  std::string bytes;
  std::vector<size_t> bounds;  // where each share begins, and where the last one ends
  // Guarded by the mutex of `parts`.
  uint64_t number = 0;
  std::bitset<kRecordSharesMax> ended;

  size_t shares() const { return bounds.size() - 1; }

  std::string WithoutEnded() const {
    if (ended.none()) return bytes;
    std::string rest(bytes, 0, bounds.front());
    for (size_t i = 0; i < shares(); ++i) {
      if (!ended[i]) rest.append(bytes, bounds[i], bounds[i + 1] - bounds[i]);
    }
    return rest;
  }

  void AddTo(Batch* batch) {
    if (number == 0) number = ++parts->last_number;
    if (ended.count() == shares() || (ended.any() && Sabotaged(parts->keep_others))) {
      batch->Delete(Column::kMeta, MetaKeyOfPart(number));
    } else if (ended.none() || !Sabotaged(parts->rewrite)) {
      batch->Put(Column::kMeta, MetaKeyOfPart(number), WithoutEnded());
    }
  }
};

void GroupBatch::BeginGroup(const Guarded& group) {
  if (bytes_ >= kGroupBatchBytesMax) Commit();
  bytes_ += EstimatedBytesOf(group);
  ++groups_;
}

const std::shared_ptr<PartRecord>& GroupBatch::RecordFor(const Guarded& share) {
  for (const std::shared_ptr<PartRecord>& record : records_) {
    if (record->shares() < kRecordSharesMax && record->bytes.size() < kRecordBytesMax &&
        record->decision == share.decision)
      return record;
  }
  PartRecord& record = *records_.emplace_back(std::make_shared<PartRecord>());
  record.parts = parts_;
  record.decision = share.decision;
  record.bytes.reserve(kUsualRecordBytes);
  AppendPartHead(share.decision, &record.bytes);
  record.bounds.reserve(kRecordSharesMax + 1);
  record.bounds.push_back(record.bytes.size());
  return records_.back();
}

void GroupBatch::Log(const Guarded& group, std::span<const Change> patches, PlacesInParts* places) {
  MarkUrgent();
  LeavePart(group, places);  // it replaces a group of the same name
  if (parts_ == nullptr || group.decision.empty() ||
      EstimatedBytesOf(group, patches) > kPackedShareBytesMax)
    return batch_.Put(Column::kMeta, MetaKeyOfGroup(group), EncodeGroup(group, patches));
  const std::shared_ptr<PartRecord>& record = RecordFor(group);
  (*places)[{NameOf(group).actor, NameOf(group).time}] = {record, record->shares()};
  AppendShare(group, patches, &record->bytes);
  record->bounds.push_back(record->bytes.size());
}

void GroupBatch::LogWhole(const Guarded& group, PlacesInParts* places) {
  LeavePart(group, places);
  batch_.Put(Column::kMeta, MetaKeyOfGroup(group), EncodeGroup(group));
}

void GroupBatch::Delete(const Guarded& group, PlacesInParts* places) {
  if (!LeavePart(group, places)) batch_.Delete(Column::kMeta, MetaKeyOfGroup(group));
}

// The record keeps the share until Commit. Another stripe's rewrite could otherwise drop it before
// its values are in the log.
bool GroupBatch::LeavePart(const Guarded& group, PlacesInParts* places) {
  const auto found = places->find({NameOf(group).actor, NameOf(group).time});
  if (found == places->end()) return false;
  if (ended_.empty() && groups_ > 0) {  // in a pass, the record's other shares are likely to follow
    const size_t shares = found->second.record->shares();
    batch_.Reserve(shares + 1);
    ended_.reserve(shares);
    reports_.reserve(2 * shares);
  }
  ended_.push_back(std::move(found->second));
  places->erase(found);
  return true;
}

std::unique_lock<std::mutex> GroupBatch::AddRecords() {
  for (const PlaceInPart& place : ended_) {
    if (std::ranges::find(records_, place.record) == records_.end())
      records_.push_back(place.record);
  }
  if (records_.empty()) return {};
  std::unique_lock lock(records_.front()->parts->mutex);
  for (const PlaceInPart& place : ended_) place.record->ended.set(place.index);
  for (const std::shared_ptr<PartRecord>& record : records_) record->AddTo(&batch_);
  return lock;
}

uint64_t GroupBatch::Commit() {
  if (batch_.empty() && records_.empty() && ended_.empty()) return sequence_;
  batch_.is_deferrable = !std::exchange(is_urgent_, false);
  {
    const std::unique_lock in_order = AddRecords();
    sequence_ = store_.Commit(std::exchange(batch_, {}));
  }
  for (uint64_t* const report : reports_) *report = sequence_;
  bytes_ = 0;
  records_.clear();
  ended_.clear();
  reports_.clear();
  return sequence_;
}

}  // namespace kindred
