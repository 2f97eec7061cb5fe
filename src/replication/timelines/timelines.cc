#include "timelines/timelines.h"

#include <algorithm>

#include "base/bytes.h"

namespace kindred {
namespace {

constexpr uint8_t kTimelinesFormat = 1;

}  // namespace

void Timelines::Advance(uint64_t timeline) {
  if (list.empty() || list.back().id != timeline) list.push_back({timeline, position});
  if (list.size() > kKeptMax) list.erase(list.begin());
  ++position;
}

bool Timelines::Contains(const TimelineMark& mark) const {
  if (mark.position == 0) return true;
  const auto found = std::ranges::find(list, mark.timeline, &Timeline::id);
  if (found == list.end()) return list.size() >= kKeptMax && mark.position <= list.front().begin;
  return mark.position <= (found + 1 == list.end() ? position : (found + 1)->begin);
}

std::string Timelines::Encode() const {
  std::string bytes;
  ByteWriter out(&bytes);
  out.U8(kTimelinesFormat);
  out.Varint(position);
  out.Varint(list.size());
  for (const Timeline& timeline : list) {
    out.U64(timeline.id);
    out.Varint(timeline.begin);
  }
  return bytes;
}

bool Timelines::Decode(std::string_view bytes, Timelines* timelines) {
  ByteReader in(bytes);
  const bool is_known = in.U8() == kTimelinesFormat;
  timelines->position = in.Varint();
  const uint64_t count = in.Varint();
  if (!is_known || count > kKeptMax) return false;
  timelines->list.resize(count);
  for (Timeline& timeline : timelines->list) timeline = {in.U64(), in.Varint()};
  return in.AtEnd();
}

}  // namespace kindred
