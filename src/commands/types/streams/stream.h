// A stream's entries and counters, in a Collection. Its other trees hold the consumer groups
// (streams/consumer_group.h), their pending entries (streams/pending_entries.h), the blocks
// that approximate trimming removes (streams/stream_blocks.h), and idempotent producers
// (streams/producers.h).
//
//   header := nothing | last:id max_deleted:id entries_added:varint last_number:varint
//   tree 0    key := id    value := (field:bytes value:bytes)+
//
// streams/stream_id.h has `id`. An empty header means that all four are zero.
//
// It is a view that keeps no state of its own, so its copies always agree. It throws, and its views
// last, as the tree's do. A value on the stack of one thread.
#ifndef KINDRED_STREAMS_STREAM_H_
#define KINDRED_STREAMS_STREAM_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "absl/container/inlined_vector.h"
#include "absl/functional/function_ref.h"
#include "collection/arguments.h"
#include "collection/collection.h"
#include "streams/stream_blocks.h"
#include "streams/stream_id.h"

namespace kindred {

// The indexes of a stream's trees. They are part of the stored format.
enum class StreamTree : uint8_t {
  kEntries = 0,
  kGroups = 1,
  kConsumers = 2,
  kConsumerNames = 3,
  kPendingByGroup = 4,
  kPendingByConsumer = 5,
  kOlderBlocks = 6,
  kNewestBlock = 7,
  // These two need format 5 (causal/collection_head.h), and stay empty until they are used.
  kPendingByTime = 8,
  kProducers = 9,
};

struct StreamEntry {
  StreamId id;
  std::string_view encoded;

  // A field, its value, the next field, and so on.
  absl::InlinedVector<std::string_view, 16> Words() const;
};

class Stream {
 public:
  struct Counters {
    StreamId last_id;            // new entries get greater ones
    StreamId max_deleted_id;     // by Delete; trimming does not count
    uint64_t entries_added = 0;  // ever
    uint64_t last_number = 0;    // that NewNumber has given
  };

  // `collection` outlives it.
  explicit Stream(Collection& collection) : collection_(&collection) {}

  Counters counters() const;
  void SetCounters(const Counters& counters);
  // For a group, a consumer, a producer or a release. No number is given twice, and none is 0.
  uint64_t NewNumber();
  Tree& tree(StreamTree which) const { return collection_->tree(static_cast<size_t>(which)); }

  uint64_t size() const { return entries().size(); }
  // Of the entries that are there; 0-0 if there is none.
  StreamId FirstId() const;
  StreamId TopId() const;

  bool Contains(StreamId id) const { return RankOf(id).has_value(); }
  std::optional<StreamEntry> Find(StreamId id) const;
  // How many entries have a smaller id.
  uint64_t CountBefore(StreamId id) const;
  // The first `count` entries of the range, or the last ones in descending order.
  RankRange Ranks(StreamIdRange range, uint64_t count = UINT64_MAX,
                  Tree::Order order = Tree::Order::kAscending) const;
  void Scan(RankRange ranks, Tree::Order order,
            absl::FunctionRef<void(const StreamEntry&)> visit) const;

  // REQUIRES: id > counters().last_id, and `words` is one or more pairs of a field and its value
  void Append(StreamId id, std::span<const std::string_view> words);
  // Quicker than to append them one by one. `entry_at` returns the id of the i-th entry, and
  // replaces `words`. REQUIRES: it is new, and the ids ascend
  using EntryAt = absl::FunctionRef<StreamId(size_t i, std::vector<std::string_view>* words)>;
  void Fill(size_t count, EntryAt entry_at, const Counters& counters);
  // False: there is no such entry.
  bool Delete(StreamId id);
  // The same as a part of trimming, which leaves max_deleted_id alone.
  bool Remove(StreamId id);
  // Returns how many entries it has removed.
  uint64_t Trim(const StreamTrim& trim);

  uint64_t BlockCount() const;
  // REQUIRES: rank < size()
  StreamBlocks::Extent BlockAt(uint64_t rank) const;

 private:
  void AppendTo(StreamBlocks& blocks, StreamId id, std::span<const std::string_view> words,
                std::string* encoded);
  StreamBlocks OpenBlocks() const;
  StreamBlocks::Totals Totals() const { return {size(), counters().entries_added}; }
  Tree& entries() const { return tree(StreamTree::kEntries); }
  std::optional<uint64_t> RankOf(StreamId id) const;
  void StoreCounters(const Counters& counters);

  Collection* collection_;
};

}  // namespace kindred

#endif  // KINDRED_STREAMS_STREAM_H_
