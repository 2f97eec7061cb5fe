#include "rdb/stream_parser.h"

#include <algorithm>
#include <span>

#include "rdb/packed.h"
#include "rdb/stream_nodes.h"

namespace kindred {
namespace {

constexpr uint64_t kNoConsumer = UINT64_MAX;

StreamId DecodeRawStreamId(std::string_view bytes) {
  ExpectWellFormed(bytes.size() == kRawStreamIdBytes);
  ByteReader in(bytes);
  return {in.U64(), in.U64()};
}

StreamId ReadDumpedId(RdbReader& in) { return {in.Length(), in.Length()}; }

// Redis's counters and times are signed. Nothing: it is negative.
std::optional<uint64_t> UnlessNegative(uint64_t number) {
  return static_cast<int64_t>(number) < 0 ? std::nullopt : std::optional(number);
}

// Takes the elements of a node one after the other.
class StreamNodeElements {
 public:
  explicit StreamNodeElements(std::span<const std::string> elements) : rest_(elements) {}

  size_t remaining() const { return rest_.size(); }
  std::span<const std::string> Take(uint64_t count) {
    ExpectWellFormed(count <= rest_.size());
    const std::span<const std::string> taken = rest_.first(count);
    rest_ = rest_.subspan(count);
    return taken;
  }
  const std::string& Word() { return Take(1).front(); }
  int64_t Integer() { return PackedInteger(Word()); }
  uint64_t Unsigned() { return static_cast<uint64_t>(Integer()); }

 private:
  std::span<const std::string> rest_;
};

std::vector<std::string> ReadEntryWords(int64_t flags, std::span<const std::string> fields,
                                        StreamNodeElements& node, RdbReader& in) {
  const bool has_node_fields = (flags & kEntryHasNodeFields) != 0;
  const uint64_t count = has_node_fields ? fields.size() : node.Unsigned();
  ExpectWellFormed(count > 0);
  std::vector<std::string> words;
  for (uint64_t i = 0; i < count; ++i) {
    if (has_node_fields) in.CountElement(fields[i].size());
    words.push_back(has_node_fields ? fields[i] : node.Word());
    words.push_back(node.Word());
  }
  return words;
}

// `seen` counts the entries so far.
void ParseStreamNode(RdbReader& in, Stream::Counters& seen, ObjectBuilder& out) {
  const std::string raw_base = in.String();
  const std::vector<std::string> elements = ReadListpack(in);
  const StreamId base = DecodeRawStreamId(raw_base);
  in.CountElement(raw_base.size());
  StreamNodeElements node(elements);
  uint64_t live = node.Unsigned();
  uint64_t deleted = node.Unsigned();
  const std::span<const std::string> fields = node.Take(node.Unsigned());
  ExpectWellFormed(node.Integer() == 0);
  while (node.remaining() > 0) {
    const size_t before = node.remaining();
    const int64_t flags = node.Integer();
    const StreamId id = {base.ms + node.Unsigned(), base.sequence + node.Unsigned()};
    std::vector<std::string> words = ReadEntryWords(flags, fields, node, in);
    const size_t taken = before - node.remaining();
    ExpectWellFormed(node.Unsigned() == taken);
    if ((flags & kEntryIsDeleted) != 0) {
      --deleted;
      continue;
    }
    --live;
    ExpectWellFormed(id > seen.last_id);
    seen.last_id = id;
    ++seen.entries_added;
    out.Add(DumpedEntry{id, std::move(words)});
  }
  ExpectWellFormed(live == 0 && deleted == 0);
}

Stream::Counters ReadDumpedCounters(RdbType type, RdbReader& in, const Stream::Counters& seen) {
  Stream::Counters counters = seen;
  // Early versions of Redis 5 could count too many entries, and later ones save that size again.
  counters.entries_added = UnlessNegative(in.Length()).value_or(0);
  in.ExpectValid(counters.entries_added >= seen.entries_added);
  counters.last_id = ReadDumpedId(in);
  if (type >= RdbType::kStream2) {
    ReadDumpedId(in);  // The entries tell the first id.
    counters.max_deleted_id = ReadDumpedId(in);
    counters.entries_added = UnlessNegative(in.Length()).value_or(0);
  }
  in.ExpectValid(counters.last_id >= seen.last_id && counters.entries_added >= seen.entries_added);
  return counters;
}

// An id that is there twice is found later, since one of the two stays without a consumer.
std::vector<PendingEntry> ReadDumpedPending(RdbReader& in) {
  std::vector<PendingEntry> pending;
  for (uint64_t left = in.Length(); left > 0; --left) {
    in.CountElement(kRawStreamIdBytes);
    pending.push_back({.id = DecodeRawStreamId(in.Raw(kRawStreamIdBytes)),
                       .consumer = kNoConsumer,
                       .delivery_ms = UnlessNegative(in.Fixed64()).value_or(0),
                       .deliveries = in.Length()});
  }
  std::ranges::sort(pending, {}, &PendingEntry::id);
  return pending;
}

void ReadOwnedIds(RdbReader& in, uint64_t consumer, std::vector<PendingEntry>& pending) {
  const uint64_t count = in.Length();
  for (uint64_t i = 0; i < count; ++i) {
    const StreamId id = DecodeRawStreamId(in.Raw(kRawStreamIdBytes));
    const auto entry = std::ranges::lower_bound(pending, id, {}, &PendingEntry::id);
    if (!in.ExpectValid(entry != pending.end() && entry->id == id &&
                        entry->consumer == kNoConsumer))
      continue;
    entry->consumer = consumer;
    if (consumer != PendingEntries::kReleased) continue;
    entry->delivery_ms = 0;
    entry->release = i + 1;
  }
}

void ReadDumpedConsumers(RdbType type, RdbReader& in, DumpedGroup& group) {
  for (uint64_t left = in.Length(); left > 0; --left) {
    StreamConsumer& consumer = group.consumers.emplace_back();
    consumer.name = in.Element();
    consumer.seen_ms = UnlessNegative(in.Fixed64()).value_or(0);
    consumer.active_ms =
        UnlessNegative(type >= RdbType::kStream3 ? in.Fixed64() : consumer.seen_ms);
    ReadOwnedIds(in, group.consumers.size() - 1, group.pending);
  }
}

DumpedGroup ReadDumpedGroup(RdbType type, RdbReader& in) {
  DumpedGroup group;
  group.name = in.Element();
  group.position.last_delivered_id = ReadDumpedId(in);
  group.tells_entries_read = type >= RdbType::kStream2;
  if (group.tells_entries_read) group.position.entries_read = UnlessNegative(in.Length());
  group.pending = ReadDumpedPending(in);
  ReadDumpedConsumers(type, in, group);
  if (type >= RdbType::kStream5) ReadOwnedIds(in, PendingEntries::kReleased, group.pending);
  in.ExpectValid(std::ranges::count(group.pending, kNoConsumer, &PendingEntry::consumer) == 0);
  return group;
}

void ReadDumpedProducers(RdbReader& in, RdbObject& stream) {
  Producers::State& state = stream.idempotence;
  state.duration_s = in.Length();
  state.size_max = in.Length();
  in.ExpectValid(state.duration_s >= 1 && state.duration_s <= Producers::kDurationSecondsMax &&
                 state.size_max >= 1 && state.size_max <= Producers::kSizeMax);
  for (uint64_t producers = in.Length(); producers > 0; --producers) {
    stream.producers.push_back({in.Element(), {}});
    for (uint64_t left = in.Length(); left > 0; --left)
      stream.producers.back().messages.push_back({in.Element(), ReadDumpedId(in)});
  }
  state.added = in.Length();
  state.duplicates = in.Length();
}

}  // namespace

void ParseStream(RdbType type, RdbReader& in, ObjectBuilder& out) {
  Stream::Counters seen;
  for (uint64_t left = in.Length(); left > 0; --left)
    in.TryValid([&] { ParseStreamNode(in, seen, out); });
  out.part().counters = ReadDumpedCounters(type, in, seen);
  for (uint64_t left = in.Length(); left > 0; --left)
    out.part().groups.push_back(ReadDumpedGroup(type, in));
  if (type >= RdbType::kStream4) ReadDumpedProducers(in, out.part());
}

}  // namespace kindred
