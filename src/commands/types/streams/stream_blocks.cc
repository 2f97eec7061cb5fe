#include "streams/stream_blocks.h"

#include <algorithm>
#include <bit>

#include "base/hash.h"
#include "base/number.h"
#include "tree/node.h"

namespace kindred {
namespace {

using EntryWords = std::span<const std::string_view>;

// The sizes of a listpack's elements (rdb/packed.h). `number` is in two's complement.
uint64_t PackedBytes(uint64_t number) {
  if (number < 128) return 2;
  const auto bits = static_cast<uint64_t>(std::bit_width(std::min(number, ~number))) + 1;
  if (bits <= 13) return 3;
  return bits <= 32 ? 2 + (bits + 7) / 8 : 10;
}

// Exact for all that fits into a block.
uint64_t PackedBytes(std::string_view text) {
  if (const auto number = ParseInt64(text)) return PackedBytes(static_cast<uint64_t>(*number));
  const uint64_t bytes = text.size() + (text.size() < 64 ? 1 : 2);
  return bytes + (bytes < 128 ? 1 : 2);
}

// What an entry takes in a listpack (rdb/stream_nodes.h).
struct EntrySizes {
  uint64_t pairs = 0;
  uint64_t raw_bytes = 0;
  uint64_t field_bytes = 0;  // with their count
  uint64_t value_bytes = 0;
  uint32_t fields = 0;

  explicit EntrySizes(EntryWords words) : pairs(words.size() / 2), field_bytes(PackedBytes(pairs)) {
    for (size_t i = 0; i < words.size(); i += 2) {
      raw_bytes += words[i].size() + words[i + 1].size();
      field_bytes += PackedBytes(words[i]);
      value_bytes += PackedBytes(words[i + 1]);
      fields = static_cast<uint32_t>(Hash64(words[i], fields));
    }
  }
};

constexpr uint64_t kEmptyBlockBytes = 13;
constexpr uint64_t kEntryFlagsBytes = 2;

}  // namespace

StreamBlocks::Block StreamBlocks::Block::Decode(StreamId last_id, ByteReader in) {
  const Block block = {last_id,     StreamId::Decode(in), in.Varint(),
                       in.Varint(), in.Varint(),          in.U32()};
  if (!in.AtEnd()) FailAsDamaged();
  return block;
}

std::string StreamBlocks::Block::Encode() const {
  std::string encoded;
  ByteWriter out(&encoded);
  first.Encode(out);
  for (const uint64_t number : {live, added, bytes}) out.Varint(number);
  out.U32(fields);
  return encoded;
}

StreamBlocks::StreamBlocks(Collection& stream, Tree& older, Tree& saved, Totals totals)
    : stream_(stream), older_(older), saved_(saved), loose_(totals.size) {
  if (saved_.empty()) return;
  ByteReader in(saved_.At(0).value);
  if (in.Varint() != totals.size || in.Varint() != totals.entries_added) return;
  loose_ = in.Varint();
  const StreamId last = StreamId::Decode(in);
  newest_ = Block::Decode(last, in);
}

void StreamBlocks::Save(Totals totals) {
  if (!newest_.has_value()) {
    stream_.Trim(older_, 0, older_.size());
    return saved_.Erase(0, saved_.size());
  }
  std::string encoded;
  ByteWriter out(&encoded);
  out.Varint(totals.size);
  out.Varint(totals.entries_added);
  out.Varint(loose_);
  newest_->last.Encode(out);
  out.Raw(newest_->Encode());
  if (saved_.empty()) return saved_.Insert(0, {}, encoded);
  if (saved_.At(0).value != encoded) saved_.Replace(0, encoded);
}

uint64_t StreamBlocks::Count() const {
  const uint64_t of_loose = (loose_ + kBlockEntries - 1) / kBlockEntries;
  return of_loose + (newest_.has_value() ? older_.size() + 1 : 0);
}

StreamBlocks::Block StreamBlocks::At(uint64_t index) const {
  if (index == older_.size()) return *newest_;
  const Tree::Entry entry = older_.At(index);
  return Block::Decode(IdOfKey(entry.key), ByteReader(entry.value));
}

void StreamBlocks::Shrink(uint64_t index, uint64_t entries) {
  Block block = At(index);
  block.live -= std::min(entries, block.live);
  if (index < older_.size()) return older_.Replace(index, block.Encode());
  newest_ = block;
}

void StreamBlocks::Append(StreamId id, EntryWords words) {
  const EntrySizes entry(words);
  const Block fresh = {id, id, 0, 0, kEmptyBlockBytes + entry.field_bytes, entry.fields};
  if (!newest_.has_value()) {
    stream_.Trim(older_, 0, older_.size());
    newest_ = fresh;
  } else if (newest_->added >= kBlockEntries || newest_->bytes + entry.raw_bytes >= kBlockBytes) {
    older_.Append(OrderedKey({newest_->last.ms, newest_->last.sequence}), newest_->Encode());
    newest_ = fresh;
  }
  Block& block = *newest_;
  block.last = id;
  ++block.live;
  ++block.added;
  block.bytes += kEntryFlagsBytes + PackedBytes(id.ms - block.first.ms) +
                 PackedBytes(id.sequence - block.first.sequence) + entry.value_bytes;
  // An entry ends with the number of its elements, and omits fields that are those of the first.
  block.bytes += entry.fields == block.fields
                     ? PackedBytes(entry.pairs + 3)
                     : entry.field_bytes + PackedBytes(2 * entry.pairs + 4);
}

StreamBlocks::Extent StreamBlocks::BlockOf(StreamId id, uint64_t rank) const {
  if (rank < loose_) return {id, 1};
  const Block block = At(older_.LowerBound(OrderedKey({id.ms, id.sequence})));
  if (block.live == 0) FailAsDamaged();
  return {block.last, block.live};
}

void StreamBlocks::Delete(StreamId id, uint64_t rank) {
  if (rank < loose_) {
    --loose_;
    return;
  }
  const uint64_t index = older_.LowerBound(OrderedKey({id.ms, id.sequence}));
  if (At(index).live > 1) return Shrink(index, 1);
  if (index < older_.size()) return older_.Erase(index);
  if (index == 0) return newest_.reset();
  newest_ = At(index - 1);
  older_.Erase(index - 1);
}

uint64_t StreamBlocks::Trim(const StreamTrim& trim) {
  const uint64_t most = std::min(trim.excess, trim.limit);
  uint64_t removed = std::min(most, loose_);
  loose_ -= removed;
  if (loose_ > 0 || !newest_.has_value()) return removed;

  uint64_t blocks = 0;
  // All blocks before that of the last entry to remove go, so they need not be read.
  if (most - removed > kBlockEntries) {
    Tree& entries = stream_.tree();
    blocks = older_.LowerBound(entries.KeyAt(most - 1));
    const StreamId first = At(blocks).first;
    if (blocks > 0) removed = entries.LowerBound(OrderedKey({first.ms, first.sequence}));
    if (removed > most) FailAsDamaged();
  }
  const auto take = [&](const Block& block) {
    const bool is_beyond =
        trim.id_min.has_value() ? block.last < *trim.id_min : removed < trim.excess;
    if (!is_beyond || block.live > most - removed) return false;
    removed += block.live;
    ++blocks;
    return true;
  };
  older_.ScanWhile(blocks, older_.size(), Tree::Order::kAscending, [&](const Tree::Entry& entry) {
    return take(Block::Decode(IdOfKey(entry.key), ByteReader(entry.value)));
  });
  stream_.Trim(older_, 0, blocks);
  if (older_.empty() && take(*newest_)) newest_.reset();
  if (trim.is_approximate) return removed;
  if (removed < most && newest_.has_value()) Shrink(0, most - removed);
  return most;
}

}  // namespace kindred
