#include "json/json_edits.h"

#include <vector>

#include "base/splices.h"

namespace kindred {
namespace {

// A splice that changes the length moves the rest of the document, at every replica.
constexpr size_t kMovingSplicesMax = 16;
constexpr size_t kSpliceBytes = 6;
// A copy of such a string takes less memory than a second edit.
constexpr size_t kRewrittenStringBytesMax = 4;
// An edit takes as long as to copy so many bytes.
constexpr size_t kEditCostBytes = 64;

// Writes the edited document, or the splices that make it, with the new heads of its containers.
class EditWriter {
 public:
  EditWriter(const JsonValue& root, JsonWork& work, JsonEdits::Result* result)
      : root_(root), work_(work), is_whole_(result->is_whole), out_(result->bytes) {}

  // REQUIRES: they come in order, and do not overlap
  void Write(const JsonEdit& edit) {
    if (edit.parent != JsonEdit::kNoParent && (edit.growth() != 0 || edit.children != 0)) {
      MoveTo(root_.begin() + edit.parent);
      open_.back().gained += edit.children;
    }
    if (is_whole_) {
      out_.append(root_.bytes().substr(copied_, edit.begin - copied_)).append(edit.bytes);
      copied_ = edit.end;
    } else {
      AddSplice(edit.begin + shift_, root_.bytes().substr(edit.begin, edit.end - edit.begin),
                edit.bytes, &out_);
    }
    shift_ += edit.growth();
  }

  void Finish() {
    while (!open_.empty()) Close();
    if (is_whole_) out_.append(root_.bytes().substr(copied_));
  }

 private:
  struct Container {
    JsonValue value;
    JsonChildren children;
    int64_t shift = 0;   // of its head
    int64_t gained = 0;  // children
  };

  void Open(JsonValue value) { open_.push_back({value, JsonChildren(value), shift_}); }

  void MoveTo(const char* container) {
    if (open_.empty()) Open(root_);
    while (container < open_.back().value.begin() || container >= open_.back().value.end()) Close();
    for (; open_.back().value.begin() != container; work_.Visit()) {
      JsonChildren& children = open_.back().children;
      if (!children.Next()) FailAsDamaged();
      if (container < children->value.end()) Open(children->value);
    }
  }

  void Close() {
    const Container& closed = open_.back();
    const std::string_view old = closed.value.bytes();
    const std::string head = JsonContainerHead(old.size() + (shift_ - closed.shift),
                                               closed.value.size() + closed.gained);
    const size_t offset = old.data() + 1 - root_.begin() + closed.shift;
    if (is_whole_) {
      out_.replace(offset, head.size(), head);
    } else {
      AddSplice(offset, old.substr(1, head.size()), head, &out_);
    }
    open_.pop_back();
  }

  const JsonValue root_;
  JsonWork& work_;
  const bool is_whole_;
  std::string& out_;
  std::vector<Container> open_;  // from the root to the parent of the last edit that changed a size
  int64_t shift_ = 0;            // the growth of all edits so far
  int64_t copied_ = 0;
};

}  // namespace

void JsonEdits::Add(const char* parent, const char* begin, const char* end, std::string_view bytes,
                    int64_t children) {
  work_.CopyBytes(kEditCostBytes + bytes.size());
  added_bytes_ += bytes.size();
  if (added_bytes_ > kJsonBytesMax) Fail(kJsonTooLarge);
  const char* const base = root_.begin();
  edits_.Add({parent == nullptr ? JsonEdit::kNoParent : parent - base, begin - base, end - base,
              children, bytes});
}

void JsonEdits::Replace(const JsonMatch& match, std::string_view value, size_t depth) {
  if (match.value.depth() + depth > kJsonDepthMax) Fail(kJsonTooDeep);
  Add(match.parent, match.value.begin(), match.value.end(), value);
}

void JsonEdits::Erase(const JsonMatch& match) {
  Add(match.parent, match.begin, match.value.end(), {}, -1);
}

void JsonEdits::Insert(const JsonValue& container, const char* at, std::string_view children,
                       size_t count, size_t depth) {
  if (container.depth() + 1 + depth > kJsonDepthMax) Fail(kJsonTooDeep);
  Add(container.begin(), at, at, children, static_cast<int64_t>(count));
}

void JsonEdits::EraseChildren(const JsonValue& container, const char* begin, const char* end,
                              size_t count) {
  if (count > 0) Add(container.begin(), begin, end, {}, -static_cast<int64_t>(count));
}

void JsonEdits::AppendToString(const JsonMatch& match, std::string_view text) {
  const std::string_view before = match.value.string();
  if (before.size() <= kRewrittenStringBytesMax) {
    std::string value;
    JsonEncoder(&value).String(std::string(before).append(text));
    return Replace(match, value);
  }
  std::string length;
  ByteWriter(&length).Varint(before.size() + text.size());
  Add(match.parent, match.value.begin() + 1, before.data(), length);
  Add(match.parent, match.value.end(), match.value.end(), text);
}

JsonEdits::Result JsonEdits::Finish() {
  Result result;
  size_t bytes = root_.bytes().size(), moving = 0;
  edits_.ForEach([&](const JsonEdit& edit) {
    ++result.edits;
    bytes += static_cast<size_t>(edit.growth());
    moving += edit.growth() != 0 ? 1 : 0;
  });
  if (bytes > kJsonBytesMax) Fail(kJsonTooLarge);
  result.is_whole =
      moving > kMovingSplicesMax || added_bytes_ + kSpliceBytes * result.edits > bytes;
  if (result.is_whole) {
    work_.CopyBytes(bytes);
    result.bytes.reserve(bytes);
  }
  EditWriter writer(root_, work_, &result);
  edits_.ForEach([&](const JsonEdit& edit) { writer.Write(edit); });
  writer.Finish();
  return result;
}

}  // namespace kindred
