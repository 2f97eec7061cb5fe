#include "rdb/store_object.h"

#include <algorithm>
#include <functional>
#include <utility>

#include "absl/container/flat_hash_set.h"
#include "bloom/bloom_chain.h"
#include "hashes/hash.h"
#include "json/json_parser.h"
#include "lists/list.h"
#include "rdb/encoding.h"
#include "sets/set.h"

namespace kindred {
namespace {

template <typename Element, typename NameOf>
void ExpectDistinct(const std::vector<Element>& elements, NameOf name_of) {
  absl::flat_hash_set<std::string_view> names;
  names.reserve(elements.size());
  for (const Element& element : elements)
    ExpectWellFormed(names.insert(std::invoke(name_of, element)).second);
}

bool StoreFields(const std::vector<DumpedField>& dumped, const Call& call, Hash hash) {
  ExpectDistinct(dumped, &DumpedField::name);
  std::vector<Hash::Field> fields;
  for (const DumpedField& field : dumped) {
    const uint64_t expires_ms =
        field.expires_ms == kNever ? kNever : field.expires_ms + call.epoch_ms;
    if (expires_ms == kNever || expires_ms > call.now_ms)
      fields.push_back({field.name, field.value, expires_ms});
  }
  hash.Fill(fields);
  return !fields.empty();
}

void StoreGroup(DumpedGroup dumped, Stream stream) {
  ExpectDistinct(dumped.consumers, &StreamConsumer::name);
  if (!dumped.tells_entries_read)
    dumped.position.entries_read = EntriesAddedUpTo(stream, dumped.position.last_delivered_id);
  ConsumerGroup group = ConsumerGroup::Create(stream, dumped.name, dumped.position);
  for (StreamConsumer& consumer : dumped.consumers) {
    consumer.number = group.CreateConsumer(consumer.name, consumer.seen_ms).number;
    group.SaveConsumer(consumer);
  }
  Stream::Counters counters = stream.counters();
  for (PendingEntry& entry : dumped.pending) {
    if (entry.release == 0) entry.consumer = dumped.consumers[entry.consumer].number;
    counters.last_number = std::max(counters.last_number, entry.release);
  }
  stream.SetCounters(counters);
  group.pending().Fill(std::move(dumped.pending));
}

void StoreProducers(const RdbObject& object, Producers producers) {
  producers.SetState(object.idempotence);
  for (const StreamProducer& producer : object.producers) {
    for (const ProducedMessage& message : producer.messages)
      producers.Add(producer.name, message.name, message.id);
  }
  producers.SetState(object.idempotence);  // Each Add has counted.
}

void StoreStream(RdbObject object, Stream stream, const Call& call) {
  ExpectDistinct(object.groups, &DumpedGroup::name);
  const auto entry_at = [&object](size_t i, std::vector<std::string_view>* words) {
    words->assign(object.entries[i].words.begin(), object.entries[i].words.end());
    return object.entries[i].id;
  };
  stream.Fill(object.entries.size(), entry_at, object.counters);
  for (DumpedGroup& group : object.groups) StoreGroup(std::move(group), stream);
  if (object.HasProducers()) StoreProducers(object, {stream, call.time_ms() - call.epoch_ms});
}

}  // namespace

bool StoreObject(RdbObject object, uint64_t expires_ms, CommandKey& key, const Call& call) {
  if (object.kind == Kind::kString) {
    key.Take(Change::Put({Kind::kString, expires_ms, std::move(object.string)}));
    return true;
  }
  if (object.kind == Kind::kJson) {
    JsonWork work(call.pages);
    key.Take(Change::Put({Kind::kJson, expires_ms, ParseJson(object.string, work).bytes}));
    return true;
  }
  ExpectWellFormed(!object.NeedsElements() || object.ElementCount() > 0);
  Collection& collection = key.Replace(object.kind, expires_ms);
  if (object.kind == Kind::kHash)
    return StoreFields(object.fields, call, Hash(collection, call.now_ms));
  if (object.kind == Kind::kList) {
    List list(collection);
    for (const std::string& element : object.elements) list.Push(List::End::kRight, element);
  } else if (object.kind == Kind::kSet) {
    ExpectDistinct(object.elements, std::identity());
    Set(collection)
        .Fill(std::vector<std::string_view>(object.elements.begin(), object.elements.end()));
  } else if (object.kind == Kind::kSortedSet) {
    ExpectDistinct(object.members, &ScoredMember::member);
    SortedSet(collection).Fill(std::move(object.members));
  } else if (object.kind == Kind::kBloom) {
    BloomChain(collection, object.bloom).bits().Write(0, object.string);
  } else {
    StoreStream(std::move(object), Stream(collection), call);
  }
  return true;
}

}  // namespace kindred
