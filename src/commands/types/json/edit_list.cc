#include "json/edit_list.h"

#include <algorithm>
#include <array>
#include <utility>

#include "json/sorted_merge.h"
#include "tree/node.h"

namespace kindred {
namespace {

constexpr size_t kUnpackedBytesMax = 256 << 10;

using EditNumbers = std::array<int64_t, 4>;
constexpr unsigned kEditBytesField = 1 << 4;

class EditPacker {
 public:
  explicit EditPacker(std::string* run) : run_(run) {}

  // The edit's bytes outlive the next call.
  void Add(const JsonEdit& edit) {
    const EditNumbers numbers = {edit.begin - last_.end, edit.end - edit.begin,
                                 edit.parent - last_.parent, edit.children};
    unsigned fields = edit.bytes != last_.bytes ? kEditBytesField : 0;
    for (size_t i = 0; i < numbers.size(); ++i) fields |= numbers[i] != numbers_[i] ? 1 << i : 0;
    run_->push_back(static_cast<char>(fields));
    ByteWriter out(run_);
    for (size_t i = 0; i < numbers.size(); ++i) {
      if ((fields >> i & 1) != 0) out.Varint(numbers[i] < 0 ? -2 * numbers[i] - 1 : 2 * numbers[i]);
    }
    if ((fields & kEditBytesField) != 0) out.Bytes(edit.bytes);
    last_ = edit;
    numbers_ = numbers;
  }

 private:
  std::string* const run_;
  JsonEdit last_;
  EditNumbers numbers_ = {};
};

class EditCursor {
 public:
  explicit EditCursor(std::string_view run) : rest_(run) { ++*this; }

  bool done() const { return done_; }
  const JsonEdit& operator*() const { return edit_; }

  EditCursor& operator++() {
    done_ = rest_.empty();
    if (done_) return *this;
    const auto fields = static_cast<uint8_t>(TakeBytes(1, &rest_)[0]);
    for (size_t i = 0; i < numbers_.size(); ++i) {
      if ((fields >> i & 1) == 0) continue;
      const auto zigzag = static_cast<int64_t>(TakeVarint(&rest_));
      numbers_[i] = (zigzag >> 1) ^ -(zigzag & 1);
    }
    if ((fields & kEditBytesField) != 0) edit_.bytes = TakeBytes(TakeVarint(&rest_), &rest_);
    const auto [gap, erased, parent, children] = numbers_;
    edit_ = {edit_.parent + parent, edit_.end + gap, edit_.end + gap + erased, children,
             edit_.bytes};
    return *this;
  }

 private:
  std::string_view rest_;
  JsonEdit edit_;
  EditNumbers numbers_ = {};
  bool done_ = false;
};

}  // namespace

// Containers may end at one place. What is appended there goes into the innermost first.
bool JsonEdit::Precedes(const JsonEdit& other) const {
  if (begin != other.begin) return begin < other.begin;
  if ((begin == end) != (other.begin == other.end)) return begin == end;
  return begin == end ? parent > other.parent : end > other.end;
}

void EditList::Add(const JsonEdit& edit) {
  unpacked_.push_back({{edit.parent, edit.begin, edit.end, edit.children},
                       unpacked_bytes_.size(),
                       edit.bytes.size(),
                       unpacked_.size()});
  unpacked_bytes_ += edit.bytes;
  if (unpacked_.size() == kSortedRunItemsMax || unpacked_bytes_.size() > kUnpackedBytesMax) Pack();
}

void EditList::Pack() {
  const auto precedes = [](const Unpacked& a, const Unpacked& b) {
    return a.number < b.number ? !b.edit.Precedes(a.edit) : a.edit.Precedes(b.edit);
  };
  if (!std::ranges::is_sorted(unpacked_, precedes)) std::ranges::sort(unpacked_, precedes);
  const std::string bytes = std::exchange(unpacked_bytes_, {});
  EditPacker packer(&runs_.emplace_back());
  for (Unpacked& each : unpacked_) {
    each.edit.bytes = std::string_view(bytes).substr(each.offset, each.size);
    packer.Add(each.edit);
  }
  runs_.back().shrink_to_fit();
  unpacked_.clear();
}

void EditList::ForEach(absl::FunctionRef<void(const JsonEdit&)> visit) {
  if (!unpacked_.empty()) Pack();
  SortedMerge<EditCursor> all;
  for (const std::string& run : runs_) all.Add(EditCursor(run));
  JsonEdit last, removal;
  const auto is_removed = [&](int64_t at) { return at >= removal.begin && at < removal.end; };
  for (; !all.done(); all.Advance()) {
    const JsonEdit& edit = all.item();
    const bool is_repeated =
        edit.parent == last.parent && edit.begin == last.begin && edit.end == last.end;
    if (is_repeated || is_removed(edit.parent) || is_removed(edit.begin)) continue;
    if (edit.begin != edit.end) removal = edit;
    last = edit;
    visit(edit);
  }
}

}  // namespace kindred
