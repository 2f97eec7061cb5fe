#include "mirror/redis_target.h"

#include <algorithm>
#include <span>
#include <utility>

#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "base/number.h"
#include "fmt/format.h"
#include "follow/import_state.h"
#include "follow/redis_url.h"
#include "follow/scan_copy.h"
#include "system/wall_clock.h"

namespace kindred {
namespace {

constexpr int64_t kOldestTargetVersion = 7;
constexpr const char* kReplaceAdvice = "--replace deletes all its keys and functions first";

int64_t NumberBefore(char separator, std::string_view text) {
  return ParseInt64(text.substr(0, text.find(separator))).value_or(0);
}

// Empty: it can be one.
std::string_view WhyNoTarget(std::string_view info) {
  if (!FieldOf(info, "kindred_version").empty())
    return "a Kindred: use `kindred backup` and `kindred restore`";
  if (FieldOf(info, "redis_mode") == "sentinel" || FieldOf(info, "server_mode") == "sentinel")
    return "a Sentinel: name its master";
  if (NumberOf(info, "cluster_enabled") != 0)
    return "a node of a cluster: name a standalone server";
  if (NumberBefore('.', FieldOf(info, "redis_version")) < kOldestTargetVersion)
    return "older than Redis 7.0";
  return "";
}

// Of a command that was not queued in its transaction.
absl::Status QueueingError(const CommandWords& command, const redisReply& reply) {
  if (StringIn(reply).starts_with("ERR unknown command"))
    return absl::InvalidArgumentError("the target lacks " + command[0]);
  // After a failover, the same name may lead to the new master.
  if (StringIn(reply).starts_with("READONLY")) return absl::AbortedError("the target is a replica");
  return ErrorFrom("the target", reply);
}

}  // namespace

bool IsExportKey(std::string_view key) {
  return key == kExportMarkerKey || std::ranges::count(kExportScratchKeys, key) > 0;
}

RedisTarget::RedisTarget(Connector connect, IsCancelled is_cancelled)
    : connect_(std::move(connect)),
      is_cancelled_(std::move(is_cancelled)),
      client_(connect_, is_cancelled_, kPatient) {
  client_.SetRetries(false).IgnoreError();  // Nothing is queued that could fail.
}

RedisTarget RedisTarget::Clone() const {
  RedisTarget clone(connect_, is_cancelled_);
  clone.facts_ = facts_;
  clone.marker_ = marker_;
  return clone;
}

absl::Status RedisTarget::Survey() {
  const auto reply = client_.Ask(0, {"INFO"});
  if (!reply.ok()) return WithUrlOptions(reply.status(), "target");
  const std::string_view info = StringIn(**reply);
  if (const std::string_view why = WhyNoTarget(info); !why.empty())
    return absl::FailedPreconditionError(fmt::format("the target is {}", why));
  facts_.is_valkey = !FieldOf(info, "valkey_version").empty();
  facts_.evicted_keys = NumberOf(info, "evicted_keys");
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
  const auto replies = client_.Run(0, probes, "");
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

absl::StatusOr<std::map<int64_t, int64_t>> RedisTarget::KeyCounts() {
  const auto info = client_.Ask(0, {"INFO", "keyspace"});
  if (!info.ok()) return info.status();
  return KeysByDatabase(StringIn(**info));
}

absl::Status RedisTarget::CheckIsEmpty() {
  const auto counts = KeyCounts();
  if (!counts.ok()) return counts.status();
  const auto libraries = FunctionLibraries(client_);
  if (!libraries.ok()) return libraries.status();
  if (counts->empty() && libraries->empty()) return absl::OkStatus();
  return absl::AlreadyExistsError(
      fmt::format("the target has data that belongs to no unfinished export; {}", kReplaceAdvice));
}

// AlreadyExists: it has other data.
absl::Status RedisTarget::CheckMayTake(const std::set<std::string>& node_ids,
                                       const TargetClaim& claim) {
  const auto info = client_.Ask(0, {"INFO", "replication"});
  if (!info.ok()) return info.status();
  if (!FieldOf(StringIn(**info), "master_host").empty())
    return absl::AbortedError("the target is a replica");
  if (marker_.empty()) return CheckIsEmpty();
  if (claim.run != 0 && NumberBefore(' ', marker_) > claim.run)
    return absl::FailedPreconditionError("another export has taken over the target");
  const std::vector<std::string> words = absl::StrSplit(marker_, ' ');
  if (std::ranges::any_of(words, [&](const std::string& id) { return node_ids.contains(id); }))
    return absl::OkStatus();
  return absl::AlreadyExistsError(
      fmt::format("the target has an unfinished export from another cluster; {}", kReplaceAdvice));
}

absl::Status RedisTarget::Claim(const std::set<std::string>& node_ids, TargetClaim& claim) {
  const auto found = client_.Ask(0, {"MGET", kExportMarkerKey});
  if (!found.ok()) return found.status();
  marker_ = StringIn(ElementAt(**found, 0));
  absl::Status status = CheckMayTake(node_ids, claim);
  if (absl::IsAlreadyExists(status) && claim.may_replace) {
    // A server that is out of memory takes these only outside a transaction.
    const CommandWords flushes[] = {{"FLUSHALL"}, {"FUNCTION", "FLUSH"}};
    status = client_.Run(0, flushes).status();
    marker_.clear();
  }
  if (!status.ok()) return status;
  const int64_t last_run = std::min(NumberBefore(' ', marker_), INT64_MAX - 1);
  const int64_t run =
      claim.run != 0 ? claim.run : std::max(last_run + 1, static_cast<int64_t>(WallClockMs()));
  const std::string marker =
      fmt::format("{} {} {}", run, ++claim.attempts, absl::StrJoin(node_ids, " "));
  std::vector<CommandWords> commands = DeleteScratchKeys();
  commands.push_back({"SET", kExportMarkerKey, marker});
  status = Write(0, std::move(commands));
  if (!status.ok()) return status;
  marker_ = marker;
  claim.run = run;
  claim.may_replace = false;
  return status;
}

// They end in database 0.
std::vector<CommandWords> RedisTarget::DeleteScratchKeys() const {
  std::vector<CommandWords> commands;
  for (int64_t db = facts_.databases - 1; db >= 0; --db) {
    if (facts_.databases > 1) commands.push_back({"SELECT", std::to_string(db)});
    for (const char* key : kExportScratchKeys) commands.push_back({"UNLINK", key});
  }
  return commands;
}

absl::Status RedisTarget::Check() {
  const auto info = client_.Ask(0, {"INFO", "stats"});
  if (!info.ok()) return info.status();
  if (NumberOf(StringIn(**info), "evicted_keys") > facts_.evicted_keys)
    return absl::ResourceExhaustedError("the target has evicted keys: raise its maxmemory");
  return WatchMarker();
}

absl::Status RedisTarget::Release() {
  if (absl::Status status = Check(); !status.ok()) return status;
  std::vector<CommandWords> commands = DeleteScratchKeys();
  commands.push_back({"UNLINK", kExportMarkerKey});
  return Write(0, std::move(commands));
}

absl::Status RedisTarget::WatchMarker() {
  const CommandWords commands[] = {{"WATCH", kExportMarkerKey}, {"GET", kExportMarkerKey}};
  const auto replies = client_.Run(0, commands);
  if (!replies.ok() || StringIn(*replies->back()) == marker_) return replies.status();
  return absl::AbortedError(fmt::format("the key {} has changed in the target", kExportMarkerKey));
}

absl::StatusOr<std::vector<std::string>> RedisTarget::TryWrite(int64_t db,
                                                               std::vector<CommandWords> commands) {
  std::vector<std::string> rejections(commands.size());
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
  if (db != 0) {
    commands.insert(commands.begin(), CommandWords{"SELECT", std::to_string(db)});
    commands.push_back({"SELECT", "0"});
  }
  commands.insert(commands.begin(), CommandWords{"MULTI"});
  commands.push_back({"EXEC"});
  const auto replies = client_.Run(0, commands, "");
  if (!replies.ok()) return replies.status();
  for (size_t i = 0; i < commands.size(); ++i) {
    if (absl::Status error = QueueingError(commands[i], *(*replies)[i]); !error.ok()) return error;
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

absl::Status RedisTarget::Write(int64_t db, std::vector<CommandWords> commands) {
  const auto rejections = TryWrite(db, std::move(commands));
  if (!rejections.ok()) return rejections.status();
  for (const std::string& why : *rejections) {
    if (!why.empty()) return absl::InvalidArgumentError(why);
  }
  return absl::OkStatus();
}

}  // namespace kindred
