#ifndef KINDRED_FOLLOW_SOURCE_H_
#define KINDRED_FOLLOW_SOURCE_H_

// The Redis or Redis Cluster that is imported: its masters, their slots and their replication
// offsets. A standalone Redis is one master with all slots. One thread, except for Connect.

#include <bitset>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "follow/pipeline.h"
#include "follow/redis_url.h"
#include "topology/slot.h"

namespace kindred {

inline constexpr size_t kSourceMastersMax = 1000;

using SlotSet = std::bitset<kSlots>;

struct SourceMaster {
  HostAndPort address;
  SlotSet slots;
  std::optional<int64_t> offset = {};  // none: it does not answer
  int64_t keys = 0;
  bool is_migrating = false;  // a slot, to or from another master
  bool is_in_cluster = false;
  std::string run_id = {};
  std::vector<std::string> ids = {};  // a master's run id, and replication ids; else its address
  bool has_loaded_data = false;       // from its own files, at its start
  bool is_replica = false;
  bool is_cut_off = false;  // a replica whose link to its master is down
};

// The masters are ordered by their first slot, so a failover changes no index.
using SourceMasters = std::vector<SourceMaster>;

void ReadMasterInfo(std::string_view info, SourceMaster* master);

// A short name for how the slots are divided.
std::string SlotLayout(const SourceMasters& masters);

// The databases in a text of INFO, with their numbers of keys.
std::map<int64_t, int64_t> KeysByDatabase(std::string_view info);

class RedisSource {
 public:
  // An export finds the masters of its "target" in the same way.
  RedisSource(RedisUrl url, TlsOptions tls, std::string role = "source");

  absl::StatusOr<RedisClient> Connect(const HostAndPort& address) const;

  // Asks any node that it has heard of. The result is not empty.
  absl::StatusOr<SourceMasters> Survey();
  // After the servers have closed the connections.
  void Disconnect() { clients_.clear(); }

  // The offset of the master that `replica` follows, directly or through other replicas. Nothing if
  // that master cannot be asked.
  std::optional<int64_t> UpstreamOffset(const HostAndPort& replica);

 private:
  absl::StatusOr<RedisClient> Connect(const HostAndPort& address, int timeout_ms) const;
  absl::StatusOr<RedisClient::Reply> Ask(const HostAndPort& node, const CommandWords& command);
  absl::StatusOr<SourceMasters> SurveyAt(HostAndPort node);
  SourceMasters ReadSlots(const redisReply& ranges, const HostAndPort& asked);

  const RedisUrl url_;
  const TlsOptions tls_;
  const std::string role_;
  std::vector<HostAndPort> nodes_;  // the one that answered last comes first
  std::map<std::pair<std::string, int>, RedisClient> clients_;
};

}  // namespace kindred

#endif  // KINDRED_FOLLOW_SOURCE_H_
