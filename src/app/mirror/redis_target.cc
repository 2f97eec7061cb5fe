#include "mirror/redis_target.h"

#include <algorithm>
#include <span>

#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "base/number.h"
#include "fmt/format.h"
#include "follow/import_state.h"
#include "follow/scan_copy.h"
#include "follow/writer_pause.h"
#include "system/wall_clock.h"
#include "topology/slot.h"

namespace kindred {
namespace {

constexpr int64_t kOldestTargetVersion = 7;
constexpr int kExportTargetTimeoutMs = 60000;
constexpr const char* kExportClientName = "kindred-export";
constexpr const char* kOtherDataAdvice =
    "--update writes and deletes only what differs, and --replace deletes all its keys and "
    "functions first";

int64_t NumberBefore(char separator, std::string_view text) {
  return ParseInt64(text.substr(0, text.find(separator))).value_or(0);
}

// Empty: it can be one.
std::string_view WhyNoTarget(std::string_view info) {
  if (!FieldOf(info, "kindred_version").empty() && NumberOf(info, "cluster_enabled") != 0)
    return "the cluster port of a Kindred: name its standalone port";
  if (NumberBefore('.', FieldOf(info, "redis_version")) < kOldestTargetVersion)
    return "older than Redis 7.0";
  return "";
}

// Of a command that has not run.
absl::Status RefusalOfTarget(const CommandWords& command, const redisReply& reply) {
  if (StringIn(reply).starts_with("ERR unknown command"))
    return absl::InvalidArgumentError("the target lacks " + command[0]);
  // After a failover, the same name may lead to the new master.
  if (StringIn(reply).starts_with("READONLY")) return absl::AbortedError("the target is a replica");
  return ErrorFrom("the target", reply);
}

}  // namespace

void RedisTarget::MakeClients() {
  for (const SourceMaster& master : facts_.masters) {
    const Connector connect = [&servers = servers_,
                               address = master.address]() -> absl::StatusOr<RedisClient> {
      auto client = servers.Connect(address);
      if (!client.ok()) return client;
      client->set_timeout_ms(kExportTargetTimeoutMs);
      const auto named = client->Ask({"CLIENT", "SETNAME", kExportClientName});
      if (!named.ok()) return named.status();
      return client;
    };
    // Nothing is queued that could fail.
    clients_.emplace_back(connect, is_cancelled_, kPatient).SetRetries(false).IgnoreError();
  }
}

RedisTarget RedisTarget::Clone() const {
  RedisTarget clone(servers_, is_cancelled_);
  clone.facts_ = facts_;
  clone.marker_ = marker_;
  clone.scratch_prefix_ = scratch_prefix_;
  clone.MakeClients();
  return clone;
}

absl::Status RedisTarget::Survey() {
  auto masters = servers_.Survey();
  servers_.Disconnect();
  if (!masters.ok()) return masters.status();
  facts_.masters = *std::move(masters);
  MakeClients();
  const auto reply = reader(0).Ask(0, {"INFO"});
  if (!reply.ok()) return reply.status();
  const std::string_view info = StringIn(**reply);
  if (const std::string_view why = WhyNoTarget(info); !why.empty())
    return absl::FailedPreconditionError(fmt::format("the target is {}", why));
  SlotSet served;
  for (const SourceMaster& master : facts_.masters) served |= master.slots;
  if (!served.all() || std::ranges::any_of(facts_.masters, &SourceMaster::is_migrating))
    return absl::AbortedError("the target cluster moves slots, or does not serve all");
  facts_.is_valkey = !FieldOf(info, "valkey_version").empty();
  if (!FieldOf(info, "kindred_version").empty()) {
    const auto own = reader(0).Ask(0, {"INFO", "kindred"});
    if (!own.ok()) return own.status();
    facts_.node_id = FieldOf(StringIn(**own), "node_id");
  }
  return ReadLimits();
}

// Managed services deny CONFIG. Without arguments, a known command fails in another way than an
// unknown one.
absl::Status RedisTarget::ReadLimits() {
  std::vector<CommandWords> probes = {
      {"HPEXPIRETIME"},
      {"XNACK"},
      {"CONFIG", "GET", "proto-max-bulk-len", "client-query-buffer-limit"}};
  const size_t first_select = probes.size();
  for (int64_t db = kTargetDatabases - 1; db >= 0; --db)
    probes.push_back({"SELECT", std::to_string(db)});
  const auto replies = reader(0).Run(0, probes, "");
  if (!replies.ok()) return replies.status();
  facts_.has_field_expiry = StringIn(*(*replies)[0]).starts_with("ERR wrong number");
  facts_.has_stream_state = StringIn(*(*replies)[1]).starts_with("ERR wrong number");
  for (const redisReply* word : ElementsIn(*(*replies)[2])) {
    if (const auto bytes = ParseInt64(StringIn(*word)))
      facts_.argument_bytes_max = std::min(facts_.argument_bytes_max, static_cast<size_t>(*bytes));
  }
  const auto is_ok = [](const auto& reply) { return reply->type != REDIS_REPLY_ERROR; };
  facts_.databases =
      std::max<int64_t>(1, std::ranges::count_if(std::span(*replies).subspan(first_select), is_ok));
  return absl::OkStatus();
}

size_t RedisTarget::MasterOf(std::string_view key) const {
  if (facts_.masters.size() == 1) return 0;
  const auto has_it = [slot = KeySlot(key)](const SourceMaster& each) { return each.slots[slot]; };
  return static_cast<size_t>(std::ranges::find_if(facts_.masters, has_it) - facts_.masters.begin());
}

std::vector<std::vector<std::string>> RedisTarget::ByMaster(
    const std::vector<std::string>& keys) const {
  std::vector<std::vector<std::string>> groups(facts_.masters.size());
  for (const std::string& key : keys) groups[MasterOf(key)].push_back(key);
  return groups;
}

// The key itself may be no valid tag.
std::string RedisTarget::ScratchKeyFor(std::string_view key, size_t lane) const {
  const uint16_t slot = KeySlot(key);
  uint32_t tag = 0;
  while (KeySlot(std::to_string(tag)) != slot) ++tag;
  return fmt::format("{}{}{{{}}}", scratch_prefix_, lane, tag);
}

bool RedisTarget::IsOwnKey(std::string_view key) const {
  return key == kExportMarkerKey || (!scratch_prefix_.empty() && key.starts_with(scratch_prefix_));
}

absl::StatusOr<int64_t> RedisTarget::CheckMasters() {
  int64_t evicted_keys = 0;
  for (RetryingClient& client : clients_) {
    const auto info = client.Ask(0, {"INFO", "stats", "replication"});
    if (!info.ok()) return info.status();
    if (!FieldOf(StringIn(**info), "master_host").empty())
      return absl::AbortedError("the target is a replica");
    evicted_keys += NumberOf(StringIn(**info), "evicted_keys");
  }
  return evicted_keys;
}

absl::Status RedisTarget::CheckIsEmpty() {
  for (RetryingClient& client : clients_) {
    const auto info = client.Ask(0, {"INFO", "keyspace"});
    if (!info.ok()) return info.status();
    const auto libraries = FunctionLibraries(client);
    if (!libraries.ok()) return libraries.status();
    if (!KeysByDatabase(StringIn(**info)).empty() || !libraries->empty()) {
      return absl::AlreadyExistsError(fmt::format(
          "the target has data that belongs to no unfinished export; {}", kOtherDataAdvice));
    }
  }
  return absl::OkStatus();
}

// AlreadyExists: it has other data.
absl::Status RedisTarget::CheckMayTake(const std::set<std::string>& node_ids,
                                       const TargetClaim& claim) {
  if (node_ids.contains(facts_.node_id))
    return absl::FailedPreconditionError("the target is a node of the source");
  const auto evicted_keys = CheckMasters();
  if (!evicted_keys.ok()) return evicted_keys.status();
  facts_.evicted_keys = *evicted_keys;
  if (absl::Status status = CheckTakesWrites(reader(0)); !status.ok()) return status;
  if (marker_.empty()) return CheckIsEmpty();
  if (claim.run != 0 && NumberBefore(' ', marker_) > claim.run)
    return absl::FailedPreconditionError("another export has taken over the target");
  const std::vector<std::string> words = absl::StrSplit(marker_, ' ');
  if (std::ranges::any_of(words, [&](const std::string& id) { return node_ids.contains(id); }))
    return absl::OkStatus();
  return absl::AlreadyExistsError(fmt::format(
      "the target has an unfinished export from another cluster; {}", kOtherDataAdvice));
}

absl::Status RedisTarget::Claim(const std::set<std::string>& node_ids, TargetClaim& claim) {
  const size_t home = MasterOf(kExportMarkerKey);
  const auto found = reader(home).Ask(0, {"MGET", kExportMarkerKey});
  if (!found.ok()) return found.status();
  marker_ = StringIn(ElementAt(**found, 0));
  absl::Status status = CheckMayTake(node_ids, claim);
  if (absl::IsAlreadyExists(status) && claim.other_data != TargetClaim::OtherData::kRefuse) {
    status = absl::OkStatus();
    if (claim.other_data == TargetClaim::OtherData::kDelete) {
      // A server that is out of memory takes these only outside a transaction.
      const CommandWords flushes[] = {{"FLUSHALL"}, {"FUNCTION", "FLUSH"}};
      for (RetryingClient& client : clients_) status.Update(client.Run(0, flushes).status());
      marker_.clear();
    }
  }
  if (!status.ok()) return status;
  const int64_t last_run = std::min(NumberBefore(' ', marker_), INT64_MAX - 1);
  const int64_t run =
      claim.run != 0 ? claim.run : std::max(last_run + 1, static_cast<int64_t>(WallClockMs()));
  const std::string marker =
      fmt::format("{} {} {}", run, ++claim.attempts, absl::StrJoin(node_ids, " "));
  status = Write(home, 0, {CommandWords{"SET", kExportMarkerKey, marker}});
  if (!status.ok()) return status;
  marker_ = marker;
  scratch_prefix_ = fmt::format("{}:{}-{}:", kExportMarkerKey, run, claim.attempts);
  claim.run = run;
  claim.other_data = TargetClaim::OtherData::kRefuse;
  for (RetryingClient& client : clients_) {
    if (status.ok() && !facts_.is_standalone()) status = DisconnectEarlierExports(client);
  }
  return status;
}

absl::Status RedisTarget::DisconnectEarlierExports(RetryingClient& client) {
  const CommandWords questions[] = {{"CLIENT", "ID"}, {"CLIENT", "LIST"}};
  const auto replies = client.Run(0, questions);
  if (!replies.ok()) return replies.status();
  const std::string own = fmt::format("id={} ", replies->front()->integer);
  std::vector<CommandWords> kills;
  const std::string name = fmt::format(" name={} ", kExportClientName);
  const std::vector<std::string> lines =
      absl::StrSplit(std::string(StringIn(*replies->back())), '\n');
  for (const std::string& line : lines) {
    if (line.starts_with("id=") && !line.starts_with(own) && line.find(name) != std::string::npos)
      kills.push_back({"CLIENT", "KILL", "ID", line.substr(3, line.find(' ') - 3)});
  }
  return client.Run(0, kills).status();
}

absl::Status RedisTarget::Check() {
  const auto evicted_keys = CheckMasters();
  if (!evicted_keys.ok()) return evicted_keys.status();
  if (*evicted_keys > facts_.evicted_keys)
    return absl::ResourceExhaustedError("the target has evicted keys: raise its maxmemory");
  return WatchMarker();
}

absl::Status RedisTarget::Release() {
  if (absl::Status status = Check(); !status.ok()) return status;
  return Write(MasterOf(kExportMarkerKey), 0, {CommandWords{"UNLINK", kExportMarkerKey}});
}

absl::Status RedisTarget::WatchMarker() {
  std::vector<CommandWords> commands;
  if (facts_.is_standalone()) commands.push_back({"WATCH", kExportMarkerKey});
  commands.push_back({"MGET", kExportMarkerKey});
  const auto replies = reader(MasterOf(kExportMarkerKey)).Run(0, commands);
  if (!replies.ok() || StringIn(ElementAt(*replies->back(), 0)) == marker_) return replies.status();
  return absl::AbortedError(fmt::format("the key {} has changed in the target", kExportMarkerKey));
}

absl::StatusOr<std::vector<std::string>> RedisTarget::TryWrite(size_t master, int64_t db,
                                                               std::vector<CommandWords> commands) {
  std::vector<std::string> rejections;
  if (commands.empty()) return rejections;
  // The server would close the connection.
  const auto is_too_long = [this](const std::string& word) {
    return word.size() > facts_.argument_bytes_max;
  };
  for (const CommandWords& command : commands) {
    if (std::ranges::any_of(command, is_too_long))
      return absl::InvalidArgumentError(
          fmt::format("the target takes at most {} bytes at once", facts_.argument_bytes_max));
  }
  if (absl::Status status = WatchMarker(); !status.ok()) return status;
  if (facts_.is_standalone()) return WriteTransaction(db, std::move(commands));
  const auto replies = reader(master).Run(db, commands, "");
  if (!replies.ok()) return replies.status();
  for (size_t i = 0; i < commands.size(); ++i) {
    absl::Status error = RefusalOfTarget(commands[i], *(*replies)[i]);
    if (!error.ok() && !IsRejection(StringIn(*(*replies)[i]))) return error;
    rejections.emplace_back(error.message());
  }
  return rejections;
}

absl::StatusOr<std::vector<std::string>> RedisTarget::WriteTransaction(
    int64_t db, std::vector<CommandWords> commands) {
  std::vector<std::string> rejections(commands.size());
  if (db != 0) {
    commands.insert(commands.begin(), CommandWords{"SELECT", std::to_string(db)});
    commands.push_back({"SELECT", "0"});
  }
  commands.insert(commands.begin(), CommandWords{"MULTI"});
  commands.push_back({"EXEC"});
  const auto replies = reader(0).Run(0, commands, "");
  if (!replies.ok()) return replies.status();
  for (size_t i = 0; i < commands.size(); ++i) {
    if (absl::Status error = RefusalOfTarget(commands[i], *(*replies)[i]); !error.ok())
      return error;
  }
  if (replies->back()->type != REDIS_REPLY_ARRAY)
    return absl::AbortedError("the target has discarded a transaction");
  for (size_t i = 0; i < rejections.size(); ++i) {
    const redisReply& result = ElementAt(*replies->back(), db == 0 ? i : i + 1);
    absl::Status error = ErrorFrom("the target", result);
    if (!error.ok() && !IsRejection(StringIn(result))) return error;
    rejections[i] = std::string(error.message());
  }
  return rejections;
}

absl::Status RedisTarget::Write(size_t master, int64_t db, std::vector<CommandWords> commands) {
  const auto rejections = TryWrite(master, db, std::move(commands));
  if (!rejections.ok()) return rejections.status();
  for (const std::string& why : *rejections) {
    if (!why.empty()) return absl::InvalidArgumentError(why);
  }
  return absl::OkStatus();
}

}  // namespace kindred
