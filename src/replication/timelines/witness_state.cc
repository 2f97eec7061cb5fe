#include "timelines/witness_state.h"

#include <utility>

#include "base/bytes.h"

namespace kindred {
namespace {

constexpr std::string_view kTimelinesKey = "timelines";
constexpr std::string_view kAmnestyKey = "amnesty";
constexpr std::string_view kSeenPrefix = "seen/";
constexpr std::string_view kGivenUpPrefix = "given-up/";

}  // namespace

TimelineMark WitnessState::MarkOf(uint64_t node) const {
  const auto found = seen.find(node);
  return found == seen.end() ? TimelineMark() : found->second;
}

bool WitnessState::Read(std::string_view key, std::string_view value) {
  ByteReader in(value);
  if (key == kTimelinesKey) return Timelines::Decode(value, &own);
  if (key == kAmnestyKey) {
    amnesty = in.U64();
    return in.AtEnd();
  }
  if (key.starts_with(kSeenPrefix)) {
    ByteReader name(key.substr(kSeenPrefix.size()));
    const TimelineMark mark{name.U64(), in.U64(), in.U64()};
    seen[mark.node] = mark;
    return name.AtEnd() && in.AtEnd();
  }
  if (key.starts_with(kGivenUpPrefix)) given_up.emplace(key.substr(kGivenUpPrefix.size()));
  return true;
}

void WitnessState::PutOwn(Batch* batch) const {
  batch->Put(Column::kMeta, std::string(kTimelinesKey), own.Encode());
}

void WitnessState::PutAmnesty(Batch* batch) const {
  std::string value;
  ByteWriter(&value).U64(amnesty);
  batch->Put(Column::kMeta, std::string(kAmnestyKey), std::move(value));
}

void WitnessState::PutSeen(uint64_t node, Batch* batch) const {
  std::string key(kSeenPrefix), value;
  ByteWriter(&key).U64(node);
  const TimelineMark mark = MarkOf(node);
  if (mark.position == 0) return batch->Delete(Column::kMeta, std::move(key));
  ByteWriter out(&value);
  out.U64(mark.timeline);
  out.U64(mark.position);
  batch->Put(Column::kMeta, std::move(key), std::move(value));
}

void WitnessState::PutGivenUp(const std::string& node_id, Batch* batch) {
  batch->Put(Column::kMeta, std::string(kGivenUpPrefix) + node_id, "\1");
}

}  // namespace kindred
