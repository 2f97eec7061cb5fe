#include "bloom/bloom_bits.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "tree/tree_stop.h"

namespace kindred {
namespace {

constexpr uint64_t kChunkBits = 8 * BloomBits::kChunkBytes;
// Of the stored chunks that one edit replaces. A page that an edit moves below another parent
// counts as two changed pages.
constexpr uint64_t kReplacedChunksMax = 16;

std::string ChunkKey(uint64_t index) {
  std::string key;
  ByteWriter(&key).U32(static_cast<uint32_t>(index));
  return key;
}

}  // namespace

void BloomBits::LoadAll() {
  tree_.Scan(0, tree_.size(), Tree::Order::kAscending, [&](const Tree::Entry& entry) {
    const uint64_t index = ByteReader(entry.key).U32();
    chunks_[index] = {stored_indexes_.size(), entry.value, {}};
    stored_indexes_.push_back(index);
  });
}

uint64_t BloomBits::StoredChunksFrom(uint64_t offset) {
  return tree_.size() - tree_.LowerBound(ChunkKey(offset / kChunkBytes));
}

BloomBits::Chunk BloomBits::Find(uint64_t index) {
  const std::string key = ChunkKey(index);
  const uint64_t rank = tree_.LowerBound(key);
  return {rank, tree_.AtIfKey(rank, key).value_or(Tree::Entry()).value, {}};
}

BloomBits::Chunk& BloomBits::ChunkOf(uint64_t bit) {
  const uint64_t index = bit / kChunkBits;
  if (const auto found = chunks_.find(index); found != chunks_.end()) return found->second;
  if (stored_indexes_.empty()) return chunks_.emplace(index, Find(index)).first->second;
  const auto rank = std::ranges::lower_bound(stored_indexes_, index) - stored_indexes_.begin();
  return chunks_[index] = {static_cast<uint64_t>(rank), {}, {}};
}

bool BloomBits::Test(uint64_t bit) {
  const Chunk& chunk = ChunkOf(bit);
  const std::string_view bytes = chunk.changed.empty() ? chunk.stored : chunk.changed;
  const size_t byte = bit % kChunkBits / 8;
  return byte < bytes.size() && (bytes[byte] >> bit % 8 & 1) != 0;
}

void BloomBits::Set(uint64_t bit) {
  if (Test(bit)) return;
  Chunk& chunk = ChunkOf(bit);
  std::string& bytes = chunk.changed;
  if (bytes.empty()) bytes = chunk.stored;
  const size_t byte = bit % kChunkBits / 8;
  bytes.resize(std::max(bytes.size(), byte + 1));
  bytes[byte] = static_cast<char>(bytes[byte] | 1 << bit % 8);
}

// Neighbours in the tree are written by one edit. The last come first, which keeps the ranks of the
// others.
void BloomBits::Save() {
  struct Edit {
    uint64_t from, to;
    std::vector<Tree::OwnedEntry> entries;
  };
  std::vector<std::pair<uint64_t, Chunk*>> changed;
  for (auto& [index, chunk] : chunks_) {
    if (!chunk.changed.empty()) changed.emplace_back(index, &chunk);
  }
  std::ranges::sort(changed);
  std::vector<Edit> edits;
  for (const auto& [index, chunk] : changed) {
    if (edits.empty() || edits.back().to != chunk->rank ||
        chunk->rank - edits.back().from == kReplacedChunksMax)
      edits.push_back({chunk->rank, chunk->rank, {}});
    edits.back().to = chunk->next_rank();
    edits.back().entries.push_back({ChunkKey(index), std::move(chunk->changed)});
  }
  chunks_.clear();
  stored_indexes_.clear();
  ForEachElement(edits.size(), [&](size_t i) {
    const Edit edit = std::move(edits[edits.size() - 1 - i]);
    tree_.ReplaceRange(edit.from, edit.to, edit.entries);
  });
}

void BloomBits::Read(uint64_t offset, size_t size, std::string* out) {
  const size_t begin = out->size();
  const uint64_t from = tree_.LowerBound(ChunkKey(offset / kChunkBytes));
  const uint64_t to = tree_.LowerBound(ChunkKey((offset + size + kChunkBytes - 1) / kChunkBytes));
  out->resize(begin + size);
  tree_.Scan(from, to, Tree::Order::kAscending, [&](const Tree::Entry& chunk) {
    const uint64_t at = uint64_t{ByteReader(chunk.key).U32()} * kChunkBytes;
    const uint64_t first = std::max(at, offset);
    const uint64_t end = std::min(at + chunk.value.size(), offset + size);
    if (first < end) chunk.value.copy(&(*out)[begin + first - offset], end - first, first - at);
  });
}

void BloomBits::Write(uint64_t offset, std::string_view bytes) {
  const uint64_t first = offset / kChunkBytes;
  uint64_t index = first;
  std::vector<Tree::OwnedEntry> chunks;
  for (size_t at = offset % kChunkBytes; !bytes.empty(); at = 0, ++index) {
    const std::string_view part = bytes.substr(0, kChunkBytes - at);
    bytes.remove_prefix(part.size());
    std::string chunk(part.size() < kChunkBytes ? Find(index).stored : "");
    chunk.resize(kChunkBytes);
    chunk.replace(at, part.size(), part);
    chunk.resize(chunk.find_last_not_of('\0') + 1);
    if (!chunk.empty()) chunks.push_back({ChunkKey(index), std::move(chunk)});
  }
  tree_.ReplaceRange(tree_.LowerBound(ChunkKey(first)), tree_.LowerBound(ChunkKey(index)), chunks);
}

}  // namespace kindred
