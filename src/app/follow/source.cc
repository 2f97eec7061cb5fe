#include "follow/source.h"

#include <algorithm>
#include <utility>

#include "base/hash.h"
#include "base/number.h"
#include "fmt/format.h"

namespace kindred {
namespace {

constexpr int kSourceTimeoutMs = 30000;
constexpr int kSurveyTimeoutMs = 5000;
constexpr int kReplicaChainMax = 8;

bool IsSameAddress(const HostAndPort& a, const HostAndPort& b) {
  return a.host == b.host && a.port == b.port;
}

// An empty host stands for that of the node that was asked.
HostAndPort AddressIn(const redisReply& node, const HostAndPort& asked) {
  const std::string host(StringIn(ElementAt(node, 0)));
  return {host.empty() ? asked.host : host, static_cast<int>(ElementAt(node, 1).integer)};
}

}  // namespace

void ReadMasterInfo(std::string_view info, SourceMaster* master) {
  master->offset = NumberOf(info, "master_repl_offset");
  for (const auto& [db, keys] : KeysByDatabase(info)) master->keys += keys;
  master->is_in_cluster = NumberOf(info, "cluster_enabled") != 0;
  master->run_id = FieldOf(info, "run_id");
  master->is_replica = !FieldOf(info, "master_link_status").empty();
  // A replica takes whatever its master has, without a restart of its own. In a cluster it is a
  // former master, whose successor is followed in a moment.
  const bool owns_data = !master->is_replica || master->is_in_cluster;
  for (const std::string_view name : {"run_id", "master_replid", "master_replid2"}) {
    if (name == "run_id" && !owns_data) continue;
    std::string id = FieldOf(info, name);
    if (id.find_first_not_of('0') != std::string::npos) master->ids.push_back(std::move(id));
  }
  if (master->ids.empty())
    master->ids.push_back(fmt::format("{}:{}", master->address.host, master->address.port));
  master->has_loaded_data = owns_data && (NumberOf(info, "rdb_last_load_keys_loaded") > 0 ||
                                          NumberOf(info, "aof_enabled") != 0);
  master->is_cut_off = FieldOf(info, "master_link_status") == "down";
}

std::string SlotLayout(const SourceMasters& masters) {
  uint64_t hash = 0;
  for (const SourceMaster& master : masters) hash = Hash64(master.slots.to_string(), hash);
  return fmt::format("{:016x}", hash);
}

std::map<int64_t, int64_t> KeysByDatabase(std::string_view info) {
  constexpr std::string_view kKeys = ":keys=";
  std::map<int64_t, int64_t> databases;
  for (size_t at = info.find("\ndb"); at != std::string_view::npos; at = info.find("\ndb")) {
    info.remove_prefix(at + 3);
    const std::string_view field = info.substr(0, info.find_first_of(",\r\n"));
    const size_t middle = field.find(kKeys);
    if (middle == std::string_view::npos) continue;
    const auto db = ParseInt64(field.substr(0, middle));
    if (db) databases[*db] = ParseInt64(field.substr(middle + kKeys.size())).value_or(0);
  }
  return databases;
}

RedisSource::RedisSource(RedisUrl url, TlsOptions tls, std::string role)
    : url_(std::move(url)), tls_(std::move(tls)), role_(std::move(role)), nodes_{url_.address} {}

absl::StatusOr<RedisClient> RedisSource::Connect(const HostAndPort& address) const {
  return Connect(address, kSourceTimeoutMs);
}

absl::StatusOr<RedisClient> RedisSource::Connect(const HostAndPort& address, int timeout_ms) const {
  return RedisClient::Connect(address, timeout_ms, tls_, url_.credentials);
}

absl::StatusOr<RedisClient::Reply> RedisSource::Ask(const HostAndPort& node,
                                                    const CommandWords& command) {
  auto found = clients_.find({node.host, node.port});
  if (found == clients_.end()) {
    auto client = Connect(node, kSurveyTimeoutMs);
    if (!client.ok()) return client.status();
    found = clients_.emplace(std::pair(node.host, node.port), *std::move(client)).first;
  }
  auto reply = found->second.Ask(command);
  absl::Status status = reply.ok() ? ErrorFrom(found->second.name(), **reply) : reply.status();
  if (status.ok()) return reply;
  clients_.erase(found);
  return status;
}

absl::StatusOr<SourceMasters> RedisSource::Survey() {
  auto masters = SurveyAt(nodes_.front());
  for (size_t tried = 1; !masters.ok() && tried < nodes_.size(); ++tried) {
    std::rotate(nodes_.begin(), nodes_.begin() + 1, nodes_.end());
    masters = SurveyAt(nodes_.front());
  }
  if (!masters.ok()) return WithUrlOptions(masters.status(), role_);
  return masters;
}

std::optional<int64_t> RedisSource::UpstreamOffset(const HostAndPort& replica) {
  HostAndPort node = replica;
  std::string history;
  for (int i = 0; i < kReplicaChainMax; ++i) {
    const auto reply = Ask(node, {"INFO", "replication"});
    if (!reply.ok()) break;
    const std::string_view info = StringIn(**reply);
    if (i == 0) history = FieldOf(info, "master_replid");
    // From this machine, the address may lead to another server.
    if (FieldOf(info, "master_replid") != history) break;
    if (FieldOf(info, "master_host").empty()) return NumberOf(info, "master_repl_offset");
    node = {FieldOf(info, "master_host"), static_cast<int>(NumberOf(info, "master_port"))};
  }
  return std::nullopt;
}

absl::StatusOr<SourceMasters> RedisSource::SurveyAt(HostAndPort node) {
  const auto reply = Ask(node, {"INFO"});
  if (!reply.ok()) return reply.status();
  const std::string_view info = StringIn(**reply);
  if (FieldOf(info, "redis_mode") == "sentinel" || FieldOf(info, "server_mode") == "sentinel") {
    return absl::FailedPreconditionError("the " + role_ + " is a Sentinel: name its master");
  }
  // It could be the target itself.
  if (role_ == "source" && !FieldOf(info, "kindred_version").empty()) {
    return absl::FailedPreconditionError("the source is a Kindred: copy it with `kindred export`");
  }
  if (NumberOf(info, "cluster_enabled") == 0) {
    SourceMaster master{node, SlotSet().set()};
    ReadMasterInfo(info, &master);
    return SourceMasters{master};
  }
  const auto ranges = Ask(node, {"CLUSTER", "SLOTS"});
  if (!ranges.ok()) return ranges.status();
  SourceMasters masters = ReadSlots(**ranges, node);
  if (masters.empty()) return absl::UnavailableError("the " + role_ + " cluster serves no slots");
  if (masters.size() > kSourceMastersMax) {
    return absl::OutOfRangeError(
        fmt::format("the {} has more than {} masters", role_, kSourceMastersMax));
  }
  for (SourceMaster& master : masters) {
    const auto its_info = Ask(master.address, {"INFO"});
    if (!its_info.ok()) continue;
    ReadMasterInfo(StringIn(**its_info), &master);
    // Only the two nodes of a migration list it, in brackets.
    const auto nodes = Ask(master.address, {"CLUSTER", "NODES"});
    master.is_migrating = nodes.ok() && StringIn(**nodes).find(" [") != std::string_view::npos;
  }
  return masters;
}

// A range is its first and last slot, its master, and its replicas.
SourceMasters RedisSource::ReadSlots(const redisReply& ranges, const HostAndPort& asked) {
  std::map<uint64_t, const redisReply*> by_first_slot;
  for (const redisReply* range : ElementsIn(ranges))
    by_first_slot[static_cast<uint64_t>(ElementAt(*range, 0).integer)] = range;
  SourceMasters masters;
  nodes_ = {asked};
  for (const auto& [first, range] : by_first_slot) {
    const HostAndPort address = AddressIn(ElementAt(*range, 2), asked);
    auto master = std::ranges::find_if(
        masters, [&](const SourceMaster& each) { return IsSameAddress(each.address, address); });
    if (master == masters.end()) {
      master = masters.insert(master, SourceMaster{address, {}});
      for (size_t i = 2; i < range->elements; ++i)
        nodes_.push_back(AddressIn(ElementAt(*range, i), asked));
    }
    const auto last = static_cast<uint64_t>(ElementAt(*range, 1).integer);
    for (uint64_t slot = first; slot <= last && slot < kSlots; ++slot) master->slots.set(slot);
  }
  return masters;
}

}  // namespace kindred
