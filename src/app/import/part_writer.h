// Builds a value part by part in a Redis or a Kindred, with ordinary commands. Imports, restores
// and exports all write their large values with it. Each request has the same effect if it is run
// twice, except that a stream rejects the entries that it has. One thread.
//
// The `head` of a value is what it has besides its elements: a stream's groups and counters, or a
// Bloom filter's layout. Other kinds need neither Begin nor End.
#ifndef KINDRED_IMPORT_PART_WRITER_H_
#define KINDRED_IMPORT_PART_WRITER_H_

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "rdb/object.h"

namespace kindred {

class PartWriter {
 public:
  // Its commands must run in one step, and after those of the request before.
  using Request = std::vector<std::vector<std::string_view>>;
  using Send = std::function<absl::Status(const Request&)>;

  // A Redis may be as old as 7.0, or 7.4 if fields expire. A stream then has no active times of
  // consumers, producers or released entries.
  enum class Server : uint8_t { kKindred, kRedis };

  // The key must not exist.
  PartWriter(Server server, std::string key, Send send)
      : server_(server), key_(std::move(key)), send_(std::move(send)) {}

  absl::Status Begin(const RdbObject& head);
  absl::Status Add(const RdbObject& part);
  absl::Status End(const RdbObject& head);

 private:
  absl::Status AddToList(const RdbObject& part, uint64_t offset);
  absl::Status AddUnordered(const RdbObject& part);
  absl::Status AddEntries(const RdbObject& part);

  const Server server_;
  const std::string key_;
  const Send send_;
  uint64_t size_ = 0;  // elements, or bytes
};

}  // namespace kindred

#endif  // KINDRED_IMPORT_PART_WRITER_H_
