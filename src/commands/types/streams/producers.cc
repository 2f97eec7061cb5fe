#include "streams/producers.h"

#include <xxhash.h>

#include <algorithm>
#include <bit>
#include <utility>

#include "base/hash.h"
#include "base/little_endian.h"
#include "tree/tree_stop.h"

namespace kindred {
namespace {

constexpr uint64_t kStateScope = 0, kProducerScope = 1, kMessageScope = 2, kAgeScope = 3;
// With each Add: more than the one producer and message that it may bring.
constexpr uint64_t kPrunedProducers = 2, kPrunedMessages = 8;

std::string MessageKey(uint64_t producer, std::string_view message) {
  return OrderedKey({producer}).append(message);
}

std::string AgeKey(uint64_t producer, std::string_view message, StreamId id) {
  return OrderedKey({kAgeScope, producer, id.ms, id.sequence, Hash64(message)});
}

StreamId IdOfAgeKey(std::string_view key) {
  ByteReader in(key);
  StreamId::Decode(in);  // the scope and the producer
  const StreamId id = StreamId::Decode(in);
  if (!in.ok()) FailAsDamaged();
  return id;
}

}  // namespace

NamedRecords Producers::names() const { return {tree_, kProducerScope}; }
NamedRecords Producers::messages() const { return {tree_, kMessageScope}; }

Producers::State Producers::state() const {
  const std::optional<std::string_view> record = NamedRecords(tree_, kStateScope).Find({});
  if (!record.has_value()) return {};
  ByteReader in(*record);
  const State stored = {in.Varint(), in.Varint(), in.Varint(), in.Varint()};
  if (!in.AtEnd()) FailAsDamaged();
  return stored;
}

void Producers::SetState(const State& state) {
  std::string record;
  for (const uint64_t number : {state.duration_s, state.size_max, state.added, state.duplicates})
    ByteWriter(&record).Varint(number);
  NamedRecords(tree_, kStateScope).Put({}, record);
}

uint64_t Producers::FirstLiveMs() const {
  return now_ms_ + 1 - std::min(now_ms_ + 1, state().duration_s * 1000);
}

RankRange Producers::Ranks(uint64_t producer, bool only_live) const {
  return RanksBetweenKeys(tree_, OrderedKey({kAgeScope, producer, only_live ? FirstLiveMs() : 0}),
                          OrderedKey({kAgeScope, producer + 1}));
}

std::optional<StreamId> Producers::Find(std::string_view producer, std::string_view message) const {
  std::optional<std::string_view> record = names().Find(producer);
  if (record.has_value()) record = messages().Find(MessageKey(TakeVarint(&*record), message));
  if (!record.has_value()) return std::nullopt;
  const StreamId id = IdOfKey(*record);
  return id.ms >= FirstLiveMs() ? std::optional(id) : std::nullopt;
}

void Producers::Add(std::string_view producer, std::string_view message, StreamId id) {
  State changed = state();
  ++changed.added;
  SetState(changed);
  for (uint64_t i = 0; i < kPrunedProducers; ++i) PruneOne(Hash64({}, changed.added + (i << 32)));

  std::optional<std::string_view> record = names().Find(producer);
  const uint64_t number = record.has_value() ? TakeVarint(&*record) : stream_.NewNumber();
  std::string encoded;
  ByteWriter(&encoded).Varint(number);
  names().Put(producer, encoded);
  if (const auto expired = messages().Find(MessageKey(number, message)))
    Forget(number, message, IdOfKey(*expired));
  const uint64_t kept = Ranks(number, /*only_live=*/false).size();
  if (kept >= changed.size_max) ForgetOldest(number, kept + 1 - changed.size_max);
  messages().Put(MessageKey(number, message), OrderedKey({id.ms, id.sequence}));
  const std::string key = AgeKey(number, message, id);
  tree_.Insert(tree_.LowerBound(key), key, message);
}

void Producers::Forget(uint64_t producer, std::string_view message, StreamId id) {
  messages().Erase(MessageKey(producer, message));
  tree_.Erase(tree_.LowerBound(AgeKey(producer, message, id)));
}

void Producers::ForgetOldest(uint64_t producer, uint64_t count) {
  for (; count > 0; --count) {
    const Tree::Entry oldest = tree_.At(Ranks(producer, /*only_live=*/false).from);
    Forget(producer, std::string(oldest.value), IdOfAgeKey(oldest.key));
  }
}

void Producers::PruneOne(uint64_t choice) {
  const uint64_t producers = names().size();
  if (producers == 0) return;
  auto [name, record] = names().At(choice % producers);
  const uint64_t number = TakeVarint(&record), kept = Ranks(number, /*only_live=*/false).size();
  const uint64_t count = std::min(kept - Ranks(number, /*only_live=*/true).size(), kPrunedMessages);
  ForgetOldest(number, count);
  if (count == kept) names().Erase(name);
}

void Producers::ForgetAll() { tree_.Erase(RanksOfScope(tree_, kStateScope).to, tree_.size()); }

Producers::Counts Producers::Count() const {
  Counts counts;
  names().ForEach([&](const std::string&, std::string_view record) {
    const uint64_t live = Ranks(TakeVarint(&record), /*only_live=*/true).size();
    counts.producers += live > 0 ? 1 : 0;
    counts.messages += live;
  });
  return counts;
}

std::vector<StreamProducer> Producers::All() const {
  std::vector<StreamProducer> all;
  names().ForEach([&](std::string name, std::string_view record) {
    const RankRange ranks = Ranks(TakeVarint(&record), /*only_live=*/true);
    if (ranks.size() == 0) return;
    all.push_back({std::move(name), {}});
    tree_.Scan(ranks.from, ranks.to, Tree::Order::kAscending, [&](const Tree::Entry& entry) {
      all.back().messages.push_back({std::string(entry.value), IdOfAgeKey(entry.key)});
    });
  });
  return all;
}

std::string MessageNameOf(std::span<const std::string_view> fields_and_values) {
  XXH128_hash_t sum = {0, 0}, parity = {0, 0};
  for (size_t i = 0; i + 1 < fields_and_values.size(); i += 2) {
    std::string pair(fields_and_values[i]);
    AppendLittleEndian(pair.size(), sizeof(uint64_t), &pair);
    pair += fields_and_values[i + 1];
    const XXH128_hash_t hash = XXH3_128bits(pair.data(), pair.size());
    sum = {sum.low64 + hash.low64, sum.high64 + hash.high64};
    parity = {parity.low64 ^ hash.low64, parity.high64 ^ hash.high64};
  }
  std::string name;
  AppendLittleEndian(sum.low64 ^ std::rotl(parity.high64, 1), sizeof(uint64_t), &name);
  AppendLittleEndian(sum.high64 ^ std::rotl(parity.low64, 1), sizeof(uint64_t), &name);
  return name;
}

}  // namespace kindred
