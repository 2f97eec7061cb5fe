// A value as it is read from RDB, whatever its encoding was, or a part of a large one. Times are
// Unix milliseconds. Plain values.
#ifndef KINDRED_RDB_OBJECT_H_
#define KINDRED_RDB_OBJECT_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "bloom/bloom_layout.h"
#include "causal/version.h"
#include "sorted_sets/sorted_set.h"
#include "streams/consumer_group.h"
#include "streams/producers.h"

namespace kindred {

struct DumpedField {
  std::string name;
  std::string value;
  uint64_t expires_ms = kNever;
};

struct DumpedEntry {
  StreamId id;
  std::vector<std::string> words;  // a field, its value, the next field, and so on
};

struct DumpedGroup {
  std::string name;
  GroupPosition position;
  bool tells_entries_read = true;  // false before Redis 7
  std::vector<StreamConsumer> consumers;
  // Ascending; `consumer` is an index into `consumers`, or PendingEntries::kReleased.
  std::vector<PendingEntry> pending;
};

// Only the members for its kind are used.
struct RdbObject {
  Kind kind = Kind::kString;
  std::string string;  // also the text of a JSON document, and the bits of a Bloom filter
  std::vector<std::string> elements;  // of a list or a set
  std::vector<DumpedField> fields;
  std::vector<ScoredMember> members;
  std::vector<DumpedEntry> entries;
  // These four are in the last part of a stream.
  Stream::Counters counters;
  std::vector<DumpedGroup> groups;
  Producers::State idempotence;
  std::vector<StreamProducer> producers;
  BloomLayout bloom;  // in the last part

  // Without elements, it is no value.
  bool NeedsElements() const { return kind >= Kind::kHash && kind <= Kind::kSortedSet; }
  bool HasProducers() const { return !producers.empty() || idempotence != Producers::State(); }

  size_t ElementCount() const {
    return elements.size() + fields.size() + members.size() + entries.size();
  }
};

// Gathers what a parser reads, and cuts it into parts.
class ObjectBuilder {
 public:
  using OnPart = std::function<void(RdbObject)>;

  static constexpr size_t kStringPartBytes = size_t{8} << 20;
  static constexpr size_t kCollectionPartBytes = size_t{256} << 10;

  // `on_part` outlives it, and gets all parts but the last. If it is empty, there is one part.
  ObjectBuilder(Kind kind, const OnPart& on_part) : on_part_(on_part) { part_.kind = kind; }

  void AddBytes(std::string_view bytes);
  void Add(std::string element);
  void Add(DumpedField field);
  void Add(ScoredMember member);
  void Add(DumpedEntry entry);

  RdbObject& part() { return part_; }

 private:
  void MakeRoom(size_t bytes, size_t part_bytes = kCollectionPartBytes);

  const OnPart& on_part_;
  RdbObject part_;
  size_t bytes_ = 0;
};

}  // namespace kindred

#endif  // KINDRED_RDB_OBJECT_H_
