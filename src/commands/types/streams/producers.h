// What idempotent producers have added to a stream (XADD with IDMP or IDMPAUTO), so that a repeated
// message is not added twice. A message is forgotten when its entry's id is older than the
// duration, or when its producer has sent too many newer ones. All of it is in tree 9:
//
//   named records of scope 0    one without a name := duration_s:varint size_max:varint
//                                                     added:varint duplicates:varint
//   named records of scope 1    by producer        := producer:varint
//   named records of scope 2    by producer:number and message := id
//   key := 3:number producer:number id Hash64(message):number      value := message
//
// streams/named_records.h has named records, and streams/stream_id.h has `number` and `id`. Times
// are Unix times. Each Add deletes a few of the messages that have expired.
//
// It throws as the tree does. A view on the stack of one thread.
#ifndef KINDRED_STREAMS_PRODUCERS_H_
#define KINDRED_STREAMS_PRODUCERS_H_

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "streams/named_records.h"
#include "streams/stream.h"

namespace kindred {

struct ProducedMessage {
  std::string name;
  StreamId id;
};

struct StreamProducer {
  std::string name;
  std::vector<ProducedMessage> messages;  // the oldest first
};

class Producers {
 public:
  static constexpr uint64_t kDurationSecondsMax = 86'400;
  static constexpr uint64_t kSizeMax = 10'000;

  struct State {
    uint64_t duration_s = 100;
    uint64_t size_max = 100;  // messages of one producer
    uint64_t added = 0;       // ever
    uint64_t duplicates = 0;

    bool operator==(const State&) const = default;
  };

  Producers(Stream stream, uint64_t now_ms)
      : stream_(stream), tree_(stream.tree(StreamTree::kProducers)), now_ms_(now_ms) {}

  // False until a producer or XCFGSET has come.
  bool is_used() const { return !tree_.empty(); }
  State state() const;
  void SetState(const State& state);

  std::optional<StreamId> Find(std::string_view producer, std::string_view message) const;
  // It counts as added.
  void Add(std::string_view producer, std::string_view message, StreamId id);
  void ForgetAll();

  // These two leave out what has expired.
  struct Counts {
    uint64_t producers = 0, messages = 0;
  };
  Counts Count() const;
  std::vector<StreamProducer> All() const;

 private:
  NamedRecords names() const;
  NamedRecords messages() const;
  // Of the producer's messages, by age: all, or those that have not expired.
  RankRange Ranks(uint64_t producer, bool only_live) const;
  uint64_t FirstLiveMs() const;
  void Forget(uint64_t producer, std::string_view message, StreamId id);
  void ForgetOldest(uint64_t producer, uint64_t count);
  void PruneOne(uint64_t choice);

  Stream stream_;
  Tree& tree_;
  const uint64_t now_ms_;
};

// The name of a message for IDMPAUTO, as Redis derives it. The order of the fields does not count.
std::string MessageNameOf(std::span<const std::string_view> fields_and_values);

}  // namespace kindred

#endif  // KINDRED_STREAMS_PRODUCERS_H_
