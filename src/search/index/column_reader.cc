#include "index/column_reader.h"

#include <algorithm>
#include <span>

namespace kindred::search {

void ColumnReader::Open(uint32_t id) {
  if (id >= window_end_) ReadWindow(id);
  open_id_ = id;
  cells_ = {};
  const auto found = std::ranges::lower_bound(window_, id, {}, &Extent::id);
  if (found == window_.end() || found->id != id) return;
  ForEachInBlock(
      std::string_view(bytes_).substr(found->begin, found->size),
      [this](size_t offset, std::string_view cell) { cells_[offset % kColumnBlockSize] = cell; });
}

void ColumnReader::ReadWindow(uint32_t first_id) {
  constexpr size_t kWindowBlocks = 64;
  std::span<const uint32_t> ids(std::ranges::lower_bound(ids_, first_id), ids_.end());
  ids = ids.first(std::min(ids.size(), kWindowBlocks));
  window_end_ = uint64_t{ids.back()} + 1;
  bytes_.clear();
  window_.clear();
  ReadBlocks(reader_, prefix_, ids, deadline_, [this](uint32_t id, std::string_view block) {
    window_.push_back({id, bytes_.size(), block.size()});
    bytes_ += block;
  });
}

}  // namespace kindred::search
