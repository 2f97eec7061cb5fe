#include "json/json_matches.h"

#include <algorithm>
#include <cstdlib>
#include <vector>

#include "json/sorted_merge.h"

namespace kindred {

void JsonMatches::Add(const JsonMatch& match) {
  if (size_ == kJsonMatchesMax) Fail(kTooManyJsonMatches);
  if (size_++ == 0) {
    first_ = last_ = match;
    limit_ = match.value.end();
    return;
  }
  const int64_t distance = match.begin - last_.value.end();
  const bool has_other_parent = match.parent != last_.parent;
  ByteWriter out(&packed_);
  out.Varint(4 * std::abs(distance) + (distance < 0 ? 2 : 0) + (has_other_parent ? 1 : 0));
  if (has_other_parent) {
    out.Varint(match.begin - match.parent);
    out.Varint(match.value.depth());
  }
  has_step_back_ = has_step_back_ || distance < 0;
  limit_ = std::max(limit_, match.value.end());
  last_ = match;
}

void JsonMatches::Cursor::Unpack() {
  const uint64_t head = TakeVarint(&rest_);
  match_.begin = (head & 2) != 0 ? match_.value.end() - head / 4 : match_.value.end() + head / 4;
  size_t depth = match_.value.depth();
  if ((head & 1) != 0) {
    match_.parent = match_.begin - TakeVarint(&rest_);
    depth = TakeVarint(&rest_);
  }
  std::string_view child(match_.begin, limit_);
  if (static_cast<JsonType>(*match_.parent) == JsonType::kObject)
    TakeBytes(TakeVarint(&child), &child);
  match_.value = JsonValue(child, depth);
}

void JsonMatches::KeepOutermost(JsonWork& work) {
  if (!has_step_back_) return;
  work.Visit(size_);
  const auto add_outermost = [](const JsonMatch& match, JsonMatches* sorted) {
    if (sorted->empty() || match.value.begin() >= sorted->last_.value.end()) sorted->Add(match);
  };
  std::vector<JsonMatches> runs;
  std::vector<JsonMatch> unpacked;
  for (Cursor each = begin(); !each.done(); unpacked.clear()) {
    for (; !each.done() && unpacked.size() < kSortedRunItemsMax; ++each) unpacked.push_back(*each);
    std::ranges::sort(unpacked, {}, [](const JsonMatch& match) { return match.value.begin(); });
    runs.emplace_back();
    for (const JsonMatch& match : unpacked) add_outermost(match, &runs.back());
  }
  *this = {};
  SortedMerge<Cursor> all;
  for (const JsonMatches& run : runs) all.Add(run.begin());
  for (; !all.done(); all.Advance()) add_outermost(all.item(), this);
}

}  // namespace kindred
