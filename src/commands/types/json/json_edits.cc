#include "json/json_edits.h"

#include <algorithm>
#include <functional>
#include <iterator>
#include <utility>

#include "base/splices.h"

namespace kindred {
namespace {

// A splice that changes the length moves the rest of the document, at every replica.
constexpr size_t kMovingSplicesMax = 16;
constexpr size_t kSpliceBytes = 6;

}  // namespace

void JsonEdits::Add(Edit edit) {
  work_.CopyBytes(sizeof(Edit) + edit.bytes.size());
  added_bytes_ += edit.bytes.size();
  if (added_bytes_ > kJsonBytesMax) Fail(kJsonTooLarge);
  edits_.push_back(std::move(edit));
}

void JsonEdits::Replace(const JsonMatch& match, std::string_view value, size_t depth) {
  if (match.value.depth() + depth > kJsonDepthMax) Fail(kJsonTooDeep);
  Add({match.parent, match.value.begin(), match.value.end(), std::string(value)});
}

void JsonEdits::Erase(const JsonMatch& match) {
  Add({match.parent, match.begin, match.value.end(), {}, -1});
}

void JsonEdits::Insert(const JsonValue& container, const char* at, std::string_view children,
                       size_t count, size_t depth) {
  if (container.depth() + 1 + depth > kJsonDepthMax) Fail(kJsonTooDeep);
  Add({container.begin(), at, at, std::string(children), static_cast<int64_t>(count)});
}

void JsonEdits::EraseChildren(const JsonValue& container, const char* begin, const char* end,
                              size_t count) {
  if (count > 0) Add({container.begin(), begin, end, {}, -static_cast<int64_t>(count)});
}

void JsonEdits::AppendToString(const JsonMatch& match, std::string_view text) {
  const std::string_view before = match.value.string();
  std::string length;
  ByteWriter(&length).Varint(before.size() + text.size());
  Add({match.parent, match.value.begin() + 1, before.data(), std::move(length)});
  Add({match.parent, match.value.end(), match.value.end(), std::string(text)});
}

// Containers may end at one place. What is appended there goes into the innermost first.
void JsonEdits::DropCovered() {
  std::ranges::stable_sort(edits_, [](const Edit& a, const Edit& b) {
    if (a.begin != b.begin) return a.begin < b.begin;
    if ((a.begin == a.end) != (b.begin == b.end)) return a.begin == a.end;
    return a.begin == a.end ? std::greater<>()(a.parent, b.parent) : a.end > b.end;
  });
  std::string_view removed = root_.bytes().substr(0, 0);
  const auto is_removed = [&](const char* at) {
    return at != nullptr && at >= removed.begin() && at < removed.end();
  };
  std::vector<Edit> kept;
  kept.reserve(edits_.size());
  for (Edit& edit : edits_) {
    const bool is_repeated = !kept.empty() && kept.back().parent == edit.parent &&
                             kept.back().begin == edit.begin && kept.back().end == edit.end;
    if (is_repeated || is_removed(edit.parent) || is_removed(edit.begin)) continue;
    if (edit.begin != edit.end) removed = {edit.begin, edit.end};
    kept.push_back(std::move(edit));
  }
  edits_ = std::move(kept);
}

// Adds the new heads of `container` and of the containers in it, and returns how much it grows.
// `inside` are the edits of all of them, in the order of their parents.
int64_t JsonEdits::Resize(const JsonValue& container, std::span<const Edit* const> inside,
                          std::vector<Edit>* heads) {
  int64_t growth = 0, children = 0;
  for (; !inside.empty() && inside[0]->parent == container.begin(); inside = inside.subspan(1)) {
    growth += inside[0]->growth();
    children += inside[0]->children;
  }
  for (JsonChildren each(container); !inside.empty() && each.Next(); work_.Visit()) {
    size_t count = 0;
    while (count < inside.size() && inside[count]->parent < each->value.end()) ++count;
    if (count > 0) growth += Resize(each->value, inside.first(count), heads);
    inside = inside.subspan(count);
  }
  if (growth == 0 && children == 0) return 0;
  heads->push_back({nullptr, container.begin() + 1,
                    container.begin() + JsonValue::kContainerHeadBytes,
                    JsonContainerHead(container.bytes().size() + static_cast<size_t>(growth),
                                      container.size() + static_cast<size_t>(children))});
  return growth;
}

JsonEdits::Result JsonEdits::Finish() {
  DropCovered();
  Result result = {edits_.size(), false, {}};
  size_t bytes = root_.bytes().size(), moving = 0;
  std::vector<const Edit*> inside;
  for (const Edit& edit : edits_) {
    bytes += static_cast<size_t>(edit.growth());
    moving += edit.growth() != 0 ? 1 : 0;
    if (edit.parent != nullptr && (edit.growth() != 0 || edit.children != 0))
      inside.push_back(&edit);
  }
  if (bytes > kJsonBytesMax) Fail(kJsonTooLarge);
  if (!inside.empty()) {
    std::ranges::sort(inside, {}, &Edit::parent);
    std::vector<Edit> heads;
    Resize(root_, inside, &heads);
    std::ranges::move(heads, std::back_inserter(edits_));
    std::ranges::stable_sort(edits_, {}, &Edit::begin);
  }
  result.is_whole =
      moving > kMovingSplicesMax || added_bytes_ + kSpliceBytes * edits_.size() > bytes;
  result.bytes = result.is_whole ? Whole(bytes) : Splices();
  return result;
}

std::string JsonEdits::Splices() const {
  std::string splices;
  int64_t shift = 0;
  for (const Edit& edit : edits_) {
    AddSplice(static_cast<size_t>(edit.begin - root_.begin() + shift), {edit.begin, edit.end},
              edit.bytes, &splices);
    shift += edit.growth();
  }
  return splices;
}

std::string JsonEdits::Whole(size_t bytes) const {
  work_.CopyBytes(bytes);
  std::string whole;
  whole.reserve(bytes);
  const char* kept = root_.begin();
  for (const Edit& edit : edits_) {
    whole.append(kept, edit.begin).append(edit.bytes);
    kept = edit.end;
  }
  return std::move(whole.append(kept, root_.end()));
}

}  // namespace kindred
