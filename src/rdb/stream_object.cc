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

}  // namespace kindred
