#include "vlog/segment_table.h"

#include <algorithm>

#include "base/bytes.h"

namespace kindred {

void SegmentTable::Apply(const SegmentChange& change) {
  highest = std::max(highest, change.segment);
  if (change.what == SegmentChange::What::kUse) segments.try_emplace(change.segment);
  const auto found = segments.find(change.segment);
  if (found == segments.end()) return;
  Usage& usage = found->second;
  switch (change.what) {
    case SegmentChange::What::kUse:
      usage.used = std::max(usage.used, change.bytes);
      break;
    case SegmentChange::What::kLive:
      usage.live += change.bytes;
      break;
    case SegmentChange::What::kDead:
      usage.dead += std::min(usage.live, change.bytes);
      usage.live -= std::min(usage.live, change.bytes);
      break;
    case SegmentChange::What::kRemove:
      segments.erase(found);
      break;
  }
}

SegmentTable::Usage SegmentTable::Of(uint64_t segment) const {
  const auto found = segments.find(segment);
  return found == segments.end() ? Usage() : found->second;
}

std::string SegmentTable::Encode() const {
  std::vector<SegmentChange> changes;
  for (const auto& [segment, usage] : segments) {
    changes.push_back({SegmentChange::What::kUse, segment, usage.used});
    changes.push_back({SegmentChange::What::kLive, segment, usage.live + usage.dead});
    changes.push_back({SegmentChange::What::kDead, segment, usage.dead});
  }
  std::string bytes;
  ByteWriter(&bytes).Varint(highest);
  return bytes + EncodeSegmentChanges(changes);
}

bool SegmentTable::Decode(std::string_view bytes, SegmentTable* table) {
  ByteReader in(bytes);
  *table = {.segments = {}, .highest = in.Varint()};
  std::vector<SegmentChange> changes;
  if (!in.ok() || !DecodeSegmentChanges(in.Raw(in.remaining()), &changes)) return false;
  for (const SegmentChange& change : changes) table->Apply(change);
  return true;
}

std::string EncodeSegmentChanges(const std::vector<SegmentChange>& changes) {
  std::string bytes;
  ByteWriter out(&bytes);
  for (const SegmentChange& change : changes) {
    out.U8(static_cast<uint8_t>(change.what));
    out.Varint(change.segment);
    out.Varint(change.bytes);
  }
  return bytes;
}

bool DecodeSegmentChanges(std::string_view bytes, std::vector<SegmentChange>* changes) {
  changes->clear();
  ByteReader in(bytes);
  while (in.remaining() != 0) {
    changes->push_back({static_cast<SegmentChange::What>(in.U8()), in.Varint(), in.Varint()});
    if (changes->back().what > SegmentChange::What::kRemove) in.Fail();
  }
  return in.ok();
}

}  // namespace kindred
