#include "rdb/stream_object.h"

#include <map>
#include <optional>
#include <utility>
#include <vector>

#include "rdb/stream_nodes.h"
#include "streams/consumer_group.h"
#include "tree/tree_stop.h"

namespace kindred {
namespace {

constexpr uint64_t kUnknownEntriesRead = UINT64_MAX;

void WriteDumpedId(StreamId id, RdbWriter& out) {
  out.Length(id.ms);
  out.Length(id.sequence);
}

void WriteDumpedGroup(const ConsumerGroup& group, RdbWriter& out) {
  out.String(group.name());
  WriteDumpedId(group.position().last_delivered_id, out);
  out.Length(group.position().entries_read.value_or(kUnknownEntriesRead));
  const std::vector<PendingEntry> pending = group.pending().List({}, UINT64_MAX);
  std::map<uint64_t, std::string> ids_by_consumer;
  out.Length(pending.size());
  for (const PendingEntry& entry : pending) {
    const std::string id = EncodeRawStreamId(entry.id);
    out.Raw(id);
    out.Fixed64(entry.delivery_ms);
    out.Length(entry.deliveries);
    ids_by_consumer[entry.consumer] += id;
  }
  const std::vector<StreamConsumer> consumers = group.Consumers();
  out.Length(consumers.size());
  for (const StreamConsumer& consumer : consumers) {
    const std::string& ids = ids_by_consumer[consumer.number];
    out.String(consumer.name);
    out.Fixed64(consumer.seen_ms);
    out.Length(ids.size() / kRawStreamIdBytes);
    out.Raw(ids);
  }
}

StreamId ReadDumpedId(RdbReader& in) { return {in.Length(), in.Length()}; }

// Redis's counters and times are signed. Nothing: it is negative.
std::optional<uint64_t> UnlessNegative(uint64_t number) {
  return static_cast<int64_t>(number) < 0 ? std::nullopt : std::optional(number);
}

void ReadDumpedCounters(RdbType type, RdbReader& in, Stream stream) {
  Stream::Counters counters = stream.counters();
  const StreamId top_id = counters.last_id;
  ExpectWellFormed(in.Length() == stream.size());
  counters.last_id = ReadDumpedId(in);
  if (type != RdbType::kStream1) {
    ReadDumpedId(in);  // The entries tell the first id.
    counters.max_deleted_id = ReadDumpedId(in);
    counters.entries_added = UnlessNegative(in.Length()).value_or(0);
  }
  ExpectWellFormed(counters.last_id >= top_id && counters.entries_added >= stream.size());
  stream.SetCounters(counters);
}

// They have no consumer yet.
std::map<StreamId, PendingEntry> ReadDumpedPending(RdbReader& in) {
  std::map<StreamId, PendingEntry> pending;
  for (uint64_t left = in.Length(); left > 0; --left) {
    in.CountElement(kRawStreamIdBytes);
    const PendingEntry entry = {.id = DecodeRawStreamId(in.Raw(kRawStreamIdBytes)),
                                .delivery_ms = UnlessNegative(in.Fixed64()).value_or(0),
                                .deliveries = in.Length()};
    ExpectWellFormed(pending.emplace(entry.id, entry).second);
  }
  return pending;
}

// Its entries move from `unowned` to `owned`.
void ReadDumpedConsumer(RdbType type, RdbReader& in, ConsumerGroup& group,
                        std::map<StreamId, PendingEntry>& unowned,
                        std::vector<PendingEntry>& owned) {
  const std::string name = in.Element();
  ExpectWellFormed(!group.FindConsumer(name).has_value());
  StreamConsumer consumer = group.CreateConsumer(name, UnlessNegative(in.Fixed64()).value_or(0));
  consumer.active_ms = UnlessNegative(type == RdbType::kStream3 ? in.Fixed64() : consumer.seen_ms);
  group.SaveConsumer(consumer);
  for (uint64_t left = in.Length(); left > 0; --left) {
    const auto taken = unowned.extract(DecodeRawStreamId(in.Raw(kRawStreamIdBytes)));
    ExpectWellFormed(!taken.empty());
    owned.emplace_back(taken.mapped()).consumer = consumer.number;
  }
}

void ReadDumpedGroup(RdbType type, RdbReader& in, Stream stream) {
  const std::string name = in.Element();
  ExpectWellFormed(!ConsumerGroup::Find(stream, name).has_value());
  const StreamId last_id = ReadDumpedId(in);
  const std::optional<uint64_t> entries_read =
      type == RdbType::kStream1 ? EntriesAddedUpTo(stream, last_id) : UnlessNegative(in.Length());
  ConsumerGroup group = ConsumerGroup::Create(stream, name, {last_id, entries_read});
  std::map<StreamId, PendingEntry> unowned = ReadDumpedPending(in);
  std::vector<PendingEntry> owned;
  for (uint64_t left = in.Length(); left > 0; --left)
    ReadDumpedConsumer(type, in, group, unowned, owned);
  ExpectWellFormed(unowned.empty());
  group.pending().Fill(std::move(owned));
}

}  // namespace

void WriteStreamObject(Stream stream, RdbWriter& out) {
  const Stream::Counters counters = stream.counters();
  out.Type(RdbType::kStream2);
  WriteStreamNodes(stream, out);
  out.Length(stream.size());
  WriteDumpedId(counters.last_id, out);
  WriteDumpedId(stream.FirstId(), out);
  WriteDumpedId(counters.max_deleted_id, out);
  out.Length(counters.entries_added);
  const std::vector<ConsumerGroup> groups = ConsumerGroup::All(stream);
  out.Length(groups.size());
  ForEachElement(groups.size(), [&](size_t i) { WriteDumpedGroup(groups[i], out); });
}

void ReadStreamObject(RdbType type, RdbReader& in, Stream stream) {
  ReadStreamNodes(in, stream);
  ReadDumpedCounters(type, in, stream);
  for (uint64_t left = in.Length(); left > 0; --left) ReadDumpedGroup(type, in, stream);
}

}  // namespace kindred
