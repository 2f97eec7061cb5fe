#include "streams/consumer_group.h"

#include <utility>

#include "base/bytes.h"
#include "tree/node.h"

namespace kindred {
namespace {

NamedRecords GroupRecords(Stream stream) { return {stream.tree(StreamTree::kGroups), 0}; }

void WriteOptionalNumber(std::optional<uint64_t> number, ByteWriter& out) {
  out.Varint(number.has_value() ? *number + 1 : 0);
}

std::optional<uint64_t> ReadOptionalNumber(ByteReader& in) {
  const uint64_t stored = in.Varint();
  if (stored == 0) return std::nullopt;
  return stored - 1;
}

StreamConsumer DecodeConsumer(std::string name, std::string_view record) {
  ByteReader in(record);
  StreamConsumer consumer = {std::move(name), in.Varint(), in.Varint(), ReadOptionalNumber(in)};
  if (!in.AtEnd() || consumer.number == PendingEntries::kAnyConsumer) FailAsDamaged();
  return consumer;
}

}  // namespace

ConsumerGroup::ConsumerGroup(Stream stream, std::string name, uint64_t number,
                             const GroupPosition& position)
    : stream_(stream), name_(std::move(name)), number_(number), position_(position) {}

ConsumerGroup ConsumerGroup::Decode(Stream stream, std::string name, std::string_view record) {
  ByteReader in(record);
  const uint64_t number = in.Varint();
  const GroupPosition position = {StreamId::Decode(in), ReadOptionalNumber(in)};
  if (!in.AtEnd()) FailAsDamaged();
  return {stream, std::move(name), number, position};
}

std::optional<ConsumerGroup> ConsumerGroup::Find(Stream stream, std::string_view name) {
  const std::optional<std::string_view> record = GroupRecords(stream).Find(name);
  if (!record.has_value()) return std::nullopt;
  return Decode(stream, std::string(name), *record);
}

std::vector<ConsumerGroup> ConsumerGroup::All(Stream stream) {
  std::vector<ConsumerGroup> groups;
  GroupRecords(stream).ForEach([&](std::string name, std::string_view record) {
    groups.push_back(Decode(stream, std::move(name), record));
  });
  return groups;
}

ConsumerGroup ConsumerGroup::Create(Stream stream, std::string_view name,
                                    const GroupPosition& position) {
  ConsumerGroup group(stream, std::string(name), stream.NewNumber(), position);
  group.SetPosition(position);
  return group;
}

void ConsumerGroup::Destroy() {
  pending().Clear();
  const RankRange names = RanksOfScope(consumer_names(), number_);
  consumer_names().Erase(names.from, names.to);
  consumer_records().Clear();
  GroupRecords(stream_).Erase(name_);
}

void ConsumerGroup::SetPosition(const GroupPosition& position) {
  position_ = position;
  std::string record;
  ByteWriter out(&record);
  out.Varint(number_);
  position_.last_delivered_id.Encode(out);
  WriteOptionalNumber(position_.entries_read, out);
  GroupRecords(stream_).Put(name_, record);
}

std::optional<StreamConsumer> ConsumerGroup::FindConsumer(std::string_view name) const {
  const std::optional<std::string_view> record = consumer_records().Find(name);
  if (!record.has_value()) return std::nullopt;
  return DecodeConsumer(std::string(name), *record);
}

std::vector<StreamConsumer> ConsumerGroup::Consumers() const {
  std::vector<StreamConsumer> consumers;
  consumer_records().ForEach([&](std::string name, std::string_view record) {
    consumers.push_back(DecodeConsumer(std::move(name), record));
  });
  return consumers;
}

uint64_t ConsumerGroup::RankOfName(uint64_t consumer) const {
  Tree& names = consumer_names();
  const std::string key = OrderedKey({number_, consumer});
  const uint64_t rank = names.LowerBound(key);
  if (rank == names.size() || names.KeyAt(rank) != key) FailAsDamaged();
  return rank;
}

std::string_view ConsumerGroup::ConsumerName(uint64_t number) const {
  if (number == PendingEntries::kReleased) return {};
  return consumer_names().At(RankOfName(number)).value;
}

StreamConsumer ConsumerGroup::CreateConsumer(std::string_view name, uint64_t now_ms) {
  StreamConsumer consumer = {std::string(name), stream_.NewNumber(), now_ms, std::nullopt};
  const std::string key = OrderedKey({number_, consumer.number});
  consumer_names().Insert(consumer_names().LowerBound(key), key, name);
  SaveConsumer(consumer);
  return consumer;
}

void ConsumerGroup::SaveConsumer(const StreamConsumer& consumer) {
  std::string record;
  ByteWriter out(&record);
  out.Varint(consumer.number);
  out.Varint(consumer.seen_ms);
  WriteOptionalNumber(consumer.active_ms, out);
  consumer_records().Put(consumer.name, record);
}

uint64_t ConsumerGroup::DeleteConsumer(const StreamConsumer& consumer) {
  const uint64_t deleted = pending().EraseAllOf(consumer.number);
  consumer_names().Erase(RankOfName(consumer.number));
  consumer_records().Erase(consumer.name);
  return deleted;
}

}  // namespace kindred
