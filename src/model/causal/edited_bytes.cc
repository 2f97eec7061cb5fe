#include "causal/edited_bytes.h"

#include <algorithm>
#include <array>
#include <bit>
#include <utility>
#include <vector>

#include "base/allocated_bytes.h"
#include "base/check.h"
#include "base/edits.h"

namespace kindred {
namespace {

constexpr size_t kChunkBytes = 512;
constexpr size_t kFanout = 16;
constexpr size_t kRootSpan = kChunkBytes << 24;  // six levels of branches
constexpr size_t kRefCountBytes = 16;

using Chunk = std::array<char, kChunkBytes>;
using Branch = std::array<std::shared_ptr<const void>, kFanout>;

constexpr Chunk kZeroChunk = {};

const void* ChildOf(const void* branch, size_t index) {
  return branch == nullptr ? nullptr : (*static_cast<const Branch*>(branch))[index].get();
}

// The offsets of the chunks that two trees do not share, ascending.
void FindUnshared(const void* a, const void* b, size_t offset, size_t span,
                  std::vector<size_t>* offsets) {
  if (a == b) return;
  if (span == kChunkBytes) return offsets->push_back(offset);
  span /= kFanout;
  for (size_t i = 0; i < kFanout; ++i)
    FindUnshared(ChildOf(a, i), ChildOf(b, i), offset + i * span, span, offsets);
}

// With zeros behind the end.
std::string PaddedRange(const EditedBytes& bytes, size_t offset, size_t count) {
  std::string range;
  if (offset < bytes.size()) bytes.AppendTo(&range, offset, std::min(count, bytes.size() - offset));
  range.resize(count);
  return range;
}

}  // namespace

EditedBytes::EditedBytes(std::shared_ptr<const std::string> base)
    : base_(std::move(base)), size_(base_->size()) {}

EditedBytes::EditedBytes(const EditedBytes& other)
    : base_(other.base_), root_(other.root_), size_(other.size_), tree_bytes_(other.tree_bytes_) {}

void EditedBytes::Write(size_t offset, std::string_view bytes) {
  size_ = std::max(size_, offset + bytes.size());
  CHECK(size_ <= kRootSpan);
  if (!bytes.empty()) root_ = Written(root_.get(), kRootSpan, offset, bytes);
}

EditedBytes::Node EditedBytes::Written(const void* node, size_t span, size_t offset,
                                       std::string_view bytes) {
  const bool is_chunk = span == kChunkBytes;
  if (node == nullptr)
    tree_bytes_ += AllocatedBytes(kRefCountBytes + (is_chunk ? sizeof(Chunk) : sizeof(Branch)));
  if (is_chunk) {
    auto chunk =
        std::make_shared<Chunk>(node == nullptr ? kZeroChunk : *static_cast<const Chunk*>(node));
    const size_t begin = offset - offset % span;
    if (node == nullptr && begin < base_->size()) base_->copy(chunk->data(), span, begin);
    std::ranges::copy(bytes, chunk->data() + (offset - begin));
    return chunk;
  }
  auto branch =
      std::make_shared<Branch>(node == nullptr ? Branch() : *static_cast<const Branch*>(node));
  span /= kFanout;
  while (!bytes.empty()) {
    const std::string_view part = bytes.substr(0, span - offset % span);
    Node& child = (*branch)[offset / span % kFanout];
    child = Written(child.get(), span, offset, part);
    offset += part.size();
    bytes.remove_prefix(part.size());
  }
  return branch;
}

// A gap counts, as callers also judge by this what a record costs to send.
size_t EditedBytes::MemoryBytes() const { return std::max(size_, base_->capacity() + tree_bytes_); }

std::string_view EditedBytes::PieceAt(size_t offset) const {
  CHECK(offset < size_);
  const void* node = root_.get();
  size_t span = kRootSpan;
  // The span is a power of two. Divisions would take most of the time of a BITCOUNT.
  while (node != nullptr && span > kChunkBytes) {
    span /= kFanout;
    node = ChildOf(node, (offset >> std::countr_zero(span)) % kFanout);
  }
  const size_t within = offset & (span - 1), count = std::min(span - within, size_ - offset);
  if (node != nullptr) return {static_cast<const Chunk*>(node)->data() + within, count};
  if (offset < base_->size()) return std::string_view(*base_).substr(offset, count);
  return {kZeroChunk.data(), std::min(count, kChunkBytes)};
}

// Adjacent pieces of the base are copied together.
void EditedBytes::AppendTo(std::string* out, size_t offset, size_t count) const {
  std::string_view run;
  for (const size_t end = offset + count; offset < end;) {
    const std::string_view piece = PieceAt(offset).substr(0, end - offset);
    if (run.data() + run.size() == piece.data()) {
      run = {run.data(), run.size() + piece.size()};
    } else {
      out->append(std::exchange(run, piece));
    }
    offset += piece.size();
  }
  out->append(run);
}

const std::string& EditedBytes::joined() const {
  std::call_once(join_once_, [this] {
    joined_.reserve(size_);
    AppendTo(&joined_, 0, size_);
  });
  return joined_;
}

std::optional<std::string> EditedBytes::EditsSince(const EditedBytes& before,
                                                   size_t bytes_max) const {
  CHECK(SharesBase(before));
  if (size_ < before.size_) return {};
  std::vector<size_t> offsets;
  FindUnshared(before.root_.get(), root_.get(), 0, kRootSpan, &offsets);
  std::string edits;
  size_t reached = before.size_;
  for (const size_t offset : offsets) {
    size_t begin = 0, end = std::min(kChunkBytes, size_ - offset);
    const std::string was = PaddedRange(before, offset, end), is = PaddedRange(*this, offset, end);
    while (begin < end && was[begin] == is[begin]) ++begin;
    while (begin < end && was[end - 1] == is[end - 1]) --end;
    if (begin == end) continue;
    AddEdit(offset + begin, std::string_view(is).substr(begin, end - begin), &edits);
    if (edits.size() > bytes_max) return {};
    reached = std::max(reached, offset + end);
  }
  if (reached < size_) AddEdit(size_ - 1, PieceAt(size_ - 1), &edits);  // it has grown by zeros
  if (edits.size() > bytes_max) return {};
  return edits;
}

}  // namespace kindred
