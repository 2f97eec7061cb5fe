// The blocks of a stream: runs of entries that Redis would keep in one listpack. Trimming with `~`
// removes whole blocks, so it removes what Redis does. They say nothing of how entries are stored.
//
//   tree 6   key := last:id   value := block               all blocks but the newest
//   tree 7   no key           value := size:varint entries_added:varint loose:varint last:id block
//   block := first:id live:varint added:varint bytes:varint fields:u32
//
// The newest block has its own tree, so that most appends change no page of tree 6.
//
// Earlier releases keep both trees but do not update them. The blocks therefore count only while
// `size` and `entries_added` are the stream's. Otherwise all entries become *loose*: they lie
// before the first block, and are trimmed one by one.
//
// It is opened before the entries change, and saved after. It throws as the trees do. A value on
// the stack of one thread.
#ifndef KINDRED_STREAMS_STREAM_BLOCKS_H_
#define KINDRED_STREAMS_STREAM_BLOCKS_H_

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "base/bytes.h"
#include "collection/collection.h"
#include "streams/stream_id.h"
#include "tree/tree.h"

namespace kindred {

// Which of the oldest entries to remove.
struct StreamTrim {
  uint64_t excess = 0;             // how many lie beyond the threshold; at most all
  std::optional<StreamId> id_min;  // the threshold, unless that is a length
  bool is_approximate = false;     // only whole blocks are removed
  uint64_t limit = UINT64_MAX;
};

class StreamBlocks {
 public:
  // Redis's defaults for stream-node-max-entries and stream-node-max-bytes.
  static constexpr uint64_t kBlockEntries = 100;
  static constexpr uint64_t kBlockBytes = 4096;
  // Of the stream.
  struct Totals {
    uint64_t size = 0;
    uint64_t entries_added = 0;
  };

  struct Extent {
    StreamId last;      // which may have been deleted
    uint64_t size = 0;  // at least 1
  };

  // The stream and its trees 6 and 7, which outlive it.
  StreamBlocks(Collection& stream, Tree& older, Tree& saved, Totals totals);

  // Loose entries count as full blocks.
  uint64_t Count() const;
  // A loose entry is a block by itself. REQUIRES: the stream has this entry at this rank
  Extent BlockOf(StreamId id, uint64_t rank) const;

  void Append(StreamId id, std::span<const std::string_view> words);
  // REQUIRES: the stream has this entry at this rank
  void Delete(StreamId id, uint64_t rank);
  // Returns how many entries the stream is to remove.
  uint64_t Trim(const StreamTrim& trim);
  void Save(Totals totals);

 private:
  // Only `live` changes when an entry is removed.
  struct Block {
    StreamId last, first;
    uint64_t live = 0;
    uint64_t added = 0;
    uint64_t bytes = 0;   // of the listpack
    uint32_t fields = 0;  // a hash of the first entry's field names

    static Block Decode(StreamId last_id, ByteReader in);
    std::string Encode() const;
  };

  // In these, the index older_.size() means the newest block.
  Block At(uint64_t index) const;
  void Shrink(uint64_t index, uint64_t entries);

  Collection& stream_;
  Tree& older_;
  Tree& saved_;
  uint64_t loose_;
  std::optional<Block> newest_;  // nothing: there are no blocks, whatever older_ holds
};

}  // namespace kindred

#endif  // KINDRED_STREAMS_STREAM_BLOCKS_H_
