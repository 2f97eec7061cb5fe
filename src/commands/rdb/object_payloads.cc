#include "rdb/object_payloads.h"

#include <algorithm>
#include <bit>

#include "rdb/encoding.h"
#include "rdb/payload.h"
#include "rdb/stream_nodes.h"

namespace kindred {
namespace {

// The nodes, the size, and three ids.
constexpr size_t kEmptyStreamZeros = 8;

void WriteDumpedGroup(const DumpedGroup& group, RdbType type, RdbWriter& out) {
  out.String(group.name);
  out.Length(group.position.last_delivered_id.ms);
  out.Length(group.position.last_delivered_id.sequence);
  out.Length(group.position.entries_read.value_or(UINT64_MAX));
  std::vector<std::string> ids(group.consumers.size());
  out.Length(group.pending.size());
  for (const PendingEntry& entry : group.pending) {
    const std::string id = EncodeRawStreamId(entry.id);
    out.Raw(id);
    out.Fixed64(entry.delivery_ms);
    out.Length(entry.deliveries);
    if (entry.release == 0) ids[entry.consumer] += id;
  }
  out.Length(ids.size());
  for (size_t i = 0; i < ids.size(); ++i) {
    out.String(group.consumers[i].name);
    out.Fixed64(group.consumers[i].seen_ms);
    if (type == RdbType::kStream5) out.Fixed64(group.consumers[i].active_ms.value_or(UINT64_MAX));
    out.Length(ids[i].size() / kRawStreamIdBytes);
    out.Raw(ids[i]);
  }
  if (type == RdbType::kStream5) WriteReleasedIds(group.pending, out);
}

void WriteElementsOf(const RdbObject& part, bool has_expiry, RdbWriter& out) {
  for (const std::string& element : part.elements) out.String(element);
  for (const DumpedField& field : part.fields) {
    if (has_expiry) out.Length(field.expires_ms);
    out.String(field.name);
    out.String(field.value);
  }
  for (const auto& [member, score] : part.members) {
    out.String(member);
    out.Fixed64(std::bit_cast<uint64_t>(score));
  }
}

}  // namespace

std::string ValkeyHashPayload(const std::vector<DumpedField>& fields) {
  std::string object;
  RdbWriter out(&object);
  out.Type(RdbType::kValkeyHash);
  out.Length(fields.size());
  for (const DumpedField& field : fields) {
    out.String(field.name);
    out.String(field.value);
    out.Fixed64(field.expires_ms == kNever ? UINT64_MAX : field.expires_ms);
  }
  return WithPayloadFooter(std::move(object), kRdbVersionOfValkey9);
}

std::string PayloadOfParts(std::span<const RdbObject> parts) {
  const auto expires = [](const DumpedField& field) { return field.expires_ms != kNever; };
  bool has_expiry = false;
  size_t count = 0;
  for (const RdbObject& part : parts) {
    has_expiry = has_expiry || std::ranges::any_of(part.fields, expires);
    count += part.ElementCount();
  }
  const Kind kind = parts.front().kind;
  std::string object;
  RdbWriter out(&object);
  out.Type(has_expiry            ? RdbType::kHashWithExpiry
           : kind == Kind::kHash ? RdbType::kHash
           : kind == Kind::kList ? RdbType::kList
           : kind == Kind::kSet  ? RdbType::kSet
                                 : RdbType::kSortedSet);
  if (has_expiry) out.Fixed64(1);  // With this as the first time, each expiry is a Unix time.
  out.Length(count);
  for (const RdbObject& part : parts) WriteElementsOf(part, has_expiry, out);
  return WithPayloadFooter(std::move(object));
}

std::string EmptyStreamPayload(const RdbObject& stream, RdbType type) {
  std::string object;
  RdbWriter out(&object);
  out.Type(type);
  out.Raw(std::string(kEmptyStreamZeros, '\0'));
  out.Length(stream.counters.entries_added);
  out.Length(stream.groups.size());
  for (const DumpedGroup& group : stream.groups) WriteDumpedGroup(group, type, out);
  if (type == RdbType::kStream5) WriteProducers(stream.idempotence, stream.producers, out);
  return WithPayloadFooter(std::move(object));
}

void WriteReleasedIds(std::vector<PendingEntry> entries, RdbWriter& out) {
  std::erase_if(entries, [](const PendingEntry& entry) { return entry.release == 0; });
  std::ranges::sort(entries, {}, &PendingEntry::release);
  out.Length(entries.size());
  for (const PendingEntry& entry : entries) out.Raw(EncodeRawStreamId(entry.id));
}

void WriteProducers(const Producers::State& state, const std::vector<StreamProducer>& producers,
                    RdbWriter& out) {
  out.Length(state.duration_s);
  out.Length(state.size_max);
  out.Length(producers.size());
  for (const StreamProducer& producer : producers) {
    out.String(producer.name);
    out.Length(producer.messages.size());
    for (const ProducedMessage& message : producer.messages) {
      out.String(message.name);
      out.Length(message.id.ms);
      out.Length(message.id.sequence);
    }
  }
  out.Length(state.added);
  out.Length(state.duplicates);
}

}  // namespace kindred
