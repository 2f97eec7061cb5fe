#include "topology/colocation.h"

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "base/hash.h"

namespace kindred {
namespace {

// How many bytes at the key's beginning the pattern matches; 0: it does not.
size_t MatchedBytes(std::string_view pattern, std::string_view key) {
  const size_t first_star = pattern.find('*');
  std::string_view piece = pattern.substr(0, first_star);
  if (!key.starts_with(piece)) return 0;
  size_t matched = piece.size();
  for (size_t star = first_star; star != std::string_view::npos;) {
    const size_t next = pattern.find('*', star + 1);
    piece = pattern.substr(star + 1, next == std::string_view::npos ? next : next - star - 1);
    const size_t found = key.find(piece, matched);
    if (found == std::string_view::npos) return 0;
    matched = found + piece.size();
    star = next;
  }
  return matched;
}

}  // namespace

absl::StatusOr<Colocation> Colocation::Parse(std::string_view text) {
  if (text.size() > kColocationBytesMax) {
    return absl::InvalidArgumentError(
        absl::StrCat("patterns may have ", kColocationBytesMax, " bytes together"));
  }
  Colocation colocation;
  colocation.patterns_ =
      absl::StrSplit(absl::string_view(text.data(), text.size()), ' ', absl::SkipEmpty());
  for (const std::string& pattern : colocation.patterns_) {
    if (pattern.back() != '*') continue;
    return absl::InvalidArgumentError(
        absl::StrCat("pattern ", pattern, " has to end with a delimiter, such as ", pattern, ":"));
  }
  colocation.text_ = absl::StrJoin(colocation.patterns_, " ");
  if (!colocation.empty()) colocation.digest_ = Hash64(colocation.text_) | 2;
  return colocation;
}

std::string_view Colocation::HashInputOf(std::string_view key) const {
  const std::string_view tag = HashTag(key);
  if (tag.size() != key.size()) return tag;
  for (const std::string& pattern : patterns_) {
    const size_t matched = MatchedBytes(pattern, key);
    if (matched != 0) return key.substr(0, matched);
  }
  return key;
}

// Both hash its tag, or a beginning of it.
bool Colocation::PlacesAlike(const Colocation& other, std::string_view key) const {
  const std::string_view ours = HashInputOf(key), others = other.HashInputOf(key);
  return ours.size() == others.size() || SlotOfHashed(ours) == SlotOfHashed(others);
}

}  // namespace kindred
