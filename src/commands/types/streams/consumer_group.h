// A consumer group of a stream, with its consumers. Groups and consumers have numbers, by which
// other records refer to them, as their names may be of any length.
//
//   tree 1    named records of scope 0
//             record := group:varint last_delivered:id entries_read:optional
//   tree 2    named records, whose scope is the group's number
//             record := consumer:varint seen_ms:varint active_ms:optional
//   tree 3    key := group:number consumer:number    value := the consumer's name
//
//   optional := varint                               0: nothing; else the value plus 1
//
// streams/named_records.h has named records, and streams/stream_id.h has `number` and `id`. Times
// are Unix times.
//
// It holds a copy of the group's position, so a command uses one object for a group at a time. It
// throws as the tree does. A value on the stack of one thread.
#ifndef KINDRED_STREAMS_CONSUMER_GROUP_H_
#define KINDRED_STREAMS_CONSUMER_GROUP_H_

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "streams/group_position.h"
#include "streams/named_records.h"
#include "streams/pending_entries.h"
#include "streams/stream.h"

namespace kindred {

struct StreamConsumer {
  std::string name;
  uint64_t number = 0;
  uint64_t seen_ms = 0;               // when it last tried to read or claim
  std::optional<uint64_t> active_ms;  // when that last made an entry pending; nothing: never
};

class ConsumerGroup {
 public:
  static uint64_t Count(Stream stream) { return stream.tree(StreamTree::kGroups).size(); }
  static std::optional<ConsumerGroup> Find(Stream stream, std::string_view name);
  // In the order of their names.
  static std::vector<ConsumerGroup> All(Stream stream);
  // REQUIRES: the stream has no group of this name
  static ConsumerGroup Create(Stream stream, std::string_view name, const GroupPosition& position);
  // With its consumers and pending entries. Then the object is not used any more.
  void Destroy();

  Stream stream() const { return stream_; }
  const std::string& name() const { return name_; }
  const GroupPosition& position() const { return position_; }
  void SetPosition(const GroupPosition& position);
  PendingEntries pending() const { return {stream_, number_}; }

  uint64_t ConsumerCount() const { return consumer_records().size(); }
  std::optional<StreamConsumer> FindConsumer(std::string_view name) const;
  // In the order of their names.
  std::vector<StreamConsumer> Consumers() const;
  // The view is good until a consumer is created or deleted.
  std::string_view ConsumerName(uint64_t number) const;

  // REQUIRES: the group has no consumer of this name
  StreamConsumer CreateConsumer(std::string_view name, uint64_t now_ms);
  // Stores its times.
  void SaveConsumer(const StreamConsumer& consumer);
  // Returns how many pending entries are deleted with it.
  uint64_t DeleteConsumer(const StreamConsumer& consumer);

 private:
  ConsumerGroup(Stream stream, std::string name, uint64_t number, const GroupPosition& position);
  static ConsumerGroup Decode(Stream stream, std::string name, std::string_view record);

  NamedRecords consumer_records() const { return {stream_.tree(StreamTree::kConsumers), number_}; }
  Tree& consumer_names() const { return stream_.tree(StreamTree::kConsumerNames); }
  uint64_t RankOfName(uint64_t consumer) const;

  Stream stream_;
  std::string name_;
  uint64_t number_;
  GroupPosition position_;
};

}  // namespace kindred

#endif  // KINDRED_STREAMS_CONSUMER_GROUP_H_
