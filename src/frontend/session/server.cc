#include "session/server.h"

#include <algorithm>
#include <set>

#include "acl/acl_check.h"
#include "base/check.h"
#include "base/glob.h"
#include "clients/cluster_events.h"
#include "clients/session_errors.h"
#include "command/handler_tools.h"
#include "config/config_rewrite.h"
#include "config/event_classes.h"
#include "families/families.h"
#include "fmt/format.h"
#include "indexing/indexes.h"
#include "node/node.h"
#include "request/awaited_members.h"
#include "request/redundancy.h"
#include "script/eval_commands.h"

namespace kindred {
namespace {

CommandTable AllCommands(const SessionFamilies& own) {
  std::vector<std::span<const CommandRow>> families = DataCommandFamilies();
  families.push_back(EvalCommands());
  for (std::span<const SessionCommand> family : own) {
    for (const SessionCommand& command : family) families.emplace_back(&command.row, 1);
  }
  return CommandTable(families);
}

constexpr size_t kHotKeysOfInfo = 10;

// It gets what others have, and does not count yet.
bool IsFilling(Shared& shared) {
  const auto view = shared.cluster().view();
  return view->has_to_fill() && shared.cluster().filled_epoch() != view->epoch();
}

uint64_t SumOfKeys(const std::vector<Counts::Number>& by_db) {
  int64_t keys = 0;
  for (const Counts::Number& number : by_db) keys += number.keys;
  return static_cast<uint64_t>(std::max<int64_t>(keys, 0));
}

uint64_t RaisePeak(std::atomic<uint64_t>& peak, uint64_t value) {
  uint64_t before = peak.load(std::memory_order_relaxed);
  while (before < value && !peak.compare_exchange_weak(before, value)) {
  }
  return std::max(before, value);
}

// All names come before any value, as in Redis.
std::optional<std::string> WhyNotSettable(std::span<const std::string_view> names_and_values) {
  std::set<const OptionRow*> seen;
  for (size_t i = 0; i < names_and_values.size(); i += 2) {
    std::string_view name = names_and_values[i];
    const OptionRow* row = FindOption(name);
    if (row == nullptr) return UnknownConfigOption(name);
    if (!row->run_time) return ConfigSetFailed(name, "can't set immutable config");
    if (!seen.insert(row).second) return ConfigSetFailed(name, "duplicate parameter");
  }
  return std::nullopt;
}

// Sets them in `changed`, or says why not.
std::optional<std::string> ApplyOptions(std::span<const std::string_view> names_and_values,
                                        int64_t replicas, Config* changed) {
  if (auto error = WhyNotSettable(names_and_values)) return error;
  for (size_t i = 0; i + 1 < names_and_values.size(); i += 2) {
    std::string_view name = names_and_values[i];
    std::string_view value = names_and_values[i + 1];
    // What is wrong with a value is said of the option, not of what the client called it.
    const OptionRow& row = *FindOption(name);
    if (auto why = WhyRefused(row, value)) return ConfigSetFailed(row.name, *why);
    CHECK(changed->Set(name, value).ok());
    // The cluster may have more replicas than it was founded with. CONFIG REWRITE then writes both
    // numbers, so that the file is accepted at the next start.
    if (row.type == OptionType::kLevel && replicas > changed->GetNumber("replicas")) {
      changed->Set("replicas", std::to_string(replicas)).IgnoreError();
    }
    if (absl::Status status = changed->Check(); !status.ok()) {
      return ConfigSetFailed(row.name, std::string(status.message()));
    }
  }
  return std::nullopt;
}

bool IsOptionName(std::string_view word) {
  return word.find_first_of("[*?") == std::string_view::npos;
}

// What CONFIG GET says for an option of this name: the name as the client wrote it, or, where that
// was a pattern, the name itself. Empty: it was not asked for.
std::string_view AskedAs(std::string_view name, std::span<const std::string_view> patterns,
                         bool are_all_names) {
  for (std::string_view pattern : patterns) {
    const bool is_name = are_all_names || IsOptionName(pattern);
    if (is_name && SameWord(pattern, name)) return pattern;
    if (!is_name && GlobMatch(pattern, name, /*ignore_case=*/true)) return name;
  }
  return {};
}

// The first of TLS's options among them; empty if there is none. To set one to what it is already
// counts: the files may have changed.
std::string_view NamesTls(std::span<const std::string_view> names_and_values) {
  for (size_t i = 0; i < names_and_values.size(); i += 2) {
    const OptionRow* row = FindOption(names_and_values[i]);
    if (row->section == OptionSection::kTls) return row->name;
  }
  return {};
}

// Counts the tombstones, and names the node that holds up their collection.
void FillFloor(Shared& shared, const ClusterView& view, InfoFacts* facts) {
  for (uint32_t i = 0; !view.is_alone() && i < shared.stripes().size(); ++i) {
    std::lock_guard lock(shared.stripes()[i].mutex());
    facts->tombstones += shared.stripes()[i].digests().CountDead();
  }
  facts->tombstone_bytes = facts->tombstones * shared.floors().TombstoneBytes();
  const auto floor = OldestFloor(shared.floors(), shared.stripes(), view);
  if (!floor.has_value()) return;
  facts->floor_age_ms = facts->now_ms - std::min(floor->at_ms, facts->now_ms);
  if (!floor->by.has_value() || !view.IsMember(*floor->by)) return;
  const NodeInfo& node = view.topology().nodes()[view.NodeIndexOf(*floor->by)];
  facts->floor_held_by = fmt::format("id={},addr={}:{}", node.id, node.host,
                                     node.port != 0 ? node.port : node.tls_port);
}

std::string NameOf(const NodeInfo& node) {
  return fmt::format("id={},addr={}:{}", node.id, node.host,
                     node.port != 0 ? node.port : node.tls_port);
}

void FillHints(Shared& shared, const ClusterView& view, InfoFacts* facts) {
  facts->hints_refused = shared.hints().refused();
  facts->hints_given_up = shared.hints().given_up();
  const uint64_t time_ms = shared.clock().TimeMs(facts->now_ms);
  for (const Hints::Figures& each : shared.hints().figures()) {
    const auto index = view.topology().IndexOf(each.target);
    facts->hinted.push_back(
        {index.has_value() ? NameOf(view.topology().nodes()[*index]) : "id=" + each.target,
         each.hints, each.bytes, time_ms - std::min(time_ms, each.since_ms)});
  }
}

// What this node sees itself comes first.
std::string_view StateOf(const KnownNode& node, const ClusterView& view, size_t index) {
  if (view.alive(view.PeerOfNode(index))) return "alive";
  return node.is_dead ? "dead" : "suspect";
}

void FillMembers(Shared& shared, const ClusterView& view, InfoFacts* facts) {
  const uint64_t time_ms = shared.clock().TimeMs(facts->now_ms);
  const auto age_ms = [](uint64_t since_ms, uint64_t now_ms) {
    return since_ms == 0 ? 0 : now_ms - std::min(now_ms, since_ms);
  };
  // A member that has just joined is listed before gossip knows it.
  std::vector<KnownNode> known(view.topology().nodes().size());
  for (KnownNode& each : shared.known_nodes().all()) {
    if (const auto index = view.topology().IndexOf(each.id)) known[*index] = std::move(each);
  }
  for (size_t i = 0; i < known.size(); ++i) {
    const KnownNode& each = known[i];
    const NodeDigest& digest = each.digest;
    facts->members.push_back({.node = NameOf(view.topology().nodes()[i]),
                              .state = StateOf(each, view, i),
                              .heard_ms = age_ms(each.heard_ms, facts->now_ms),
                              .epoch = digest.epoch,
                              .keys = digest.keys,
                              .hint_age_ms = age_ms(digest.oldest_hint_ms, time_ms),
                              .floor_age_ms = age_ms(digest.oldest_floor_ms, time_ms),
                              .writes = !digest.refuses_writes,
                              .is_filling = digest.is_filling,
                              .zone = EncodedZone(view.topology().nodes()[i].zone)});
  }
}

void FillFaults(Shared& shared, const ClusterView& view, InfoFacts* facts) {
  facts->remove_dead_after_s = shared.known_nodes().remove_after_ms() / 1000;
  facts->is_recovering = view.topology().is_recovering();
  facts->is_outdated = shared.guard().refusal().has_value();
  facts->outdated_nodes = shared.guard().outdated();
  facts->compared_keys = shared.counters().compared_keys();
  const MissedWrites& missed = shared.changes().missed_writes();
  for (Peer peer : missed.peers()) facts->missed_keys += missed.keys_of(peer);
  const auto id_of = [&](Peer peer) { return view.topology().nodes()[view.NodeIndexOf(peer)].id; };
  const std::set<Peer> awaited = AwaitedByChange(view);
  const std::vector<std::string> hinted = shared.hints().Targets();
  for (Peer peer : view.members()) {
    if (view.IsVacant(peer)) facts->given_up_nodes.push_back(id_of(peer));
    // A node leaves only when it has delivered its hints.
    const bool is_owed =
        view.gone(peer) && view.IsLeaving(kSelf) && std::ranges::count(hinted, id_of(peer)) > 0;
    if (is_owed || awaited.contains(peer)) facts->change_waits_for.push_back(id_of(peer));
  }
  for (const ClusterView::Cut& cut : view.cuts()) {
    facts->broken_links.push_back(fmt::format("from={},to={}", id_of(cut.from), id_of(cut.to)));
  }
}

void FillRecords(Shared& shared, InfoFacts* facts) {
  for (uint32_t i = 0; i < shared.stripes().size(); ++i) {
    const Stripe& stripe = shared.stripes()[i];
    std::lock_guard lock(shared.stripes()[i].mutex());
    facts->record_bytes += stripe.cache().bytes();
    facts->found_at_hand += stripe.found_at_hand();
  }
}

}  // namespace

std::optional<std::string> WhyNotServed(const SessionFamilies& families, const Config& config) {
  return RenamedCommands::WhyNot(config.renamed_commands(), AllCommands(families));
}

Server::Server(const SessionFamilies& families, const Config& config, Shared& shared, Host& host,
               ProcessIdentity identity)
    : shared_(shared),
      host_(host),
      identity_(std::move(identity)),
      ports_(config.ports()),
      bind_(config.bind()),
      value_bytes_max_(static_cast<size_t>(config.GetNumber("proto-max-bulk-len"))),
      commands_(AllCommands(families)),
      with_row_(commands_.Find("with")),
      renamed_commands_(config.renamed_commands(), commands_),
      clients_(identity_.first_client_id),
      sentinel_(config.GetText("sentinel-name"), /*tls=*/ports_.plain == 0, subscribers_),
      replica_roles_(config.GetText("replica-roles"), ports_.sentinel != 0, shared.channels(),
                     subscribers_),
      tracking_(clients_, subscribers_, shared.channels()),
      waiters_(shared.channels()),
      acl_(
          shared.roster(), shared.cluster(), commands_,
          [this](const std::string& user) {
            const auto is_its = [&](const Client& client, const ClientWords& words) {
              return words.user == user && !client.changes_users;
            };
            clients_.Kill({{is_its}}, /*self=*/0);
          },
          [this](const AclUsers& users) { EndDeniedSubscriptions(users); }),
      user_lines_(host, config),
      acl_sources_(
          acl_, shared.store(), user_lines_,
          user_lines_.any() ? identity_.config_file + " (lines `user`)" : config.acl_file()),
      audit_log_([&host, is_on = config.GetBool("audit-log")](const AuditRecord& record) {
        if (is_on) host.Audit(record);
      }),
      command_statistics_(commands_),
      config_(config),
      kept_events_(shared.store(), config.GetText("notify-keyspace-events")),
      memory_limit_bytes_(host.Measure().memory_limit_bytes),
      startup_memory_bytes_(host.Measure().used_memory_bytes) {
  for (std::span<const SessionCommand> family : families) {
    for (const SessionCommand& command : family) {
      CHECK(command.audit == nullptr || MayBeAudited(command.row));
      session_commands_[&command.row] = &command;
    }
  }
  CHECK(with_row_ != nullptr);
  CHECK(config_.Set("notify-keyspace-events", kept_events_.value()).ok());
  PublishConfigLocked();
  shared.report = [this](std::string_view question, Peer from, uint64_t now_ms) {
    return AnswerMember(question, from, now_ms);
  };
  Scripts& scripts = shared.scripts();
  scripts.set_commands(commands_);
  scripts.set_counter([this](const ScriptTally& tally) { CountScript(tally); });
  scripts.set_permissions([this](std::string_view name, const CommandRow& row, Args args,
                                 uint8_t db) { return acl_.WhyDenied(name, row, args, db); });
  shared.indexes().permits = [this](const Indexes::Access& access) { return PermitsIndex(access); };
}

const SessionCommand* Server::SessionCommandOf(const CommandRow* row) const {
  auto found = session_commands_.find(row);
  return found == session_commands_.end() ? nullptr : found->second;
}

std::vector<std::pair<std::string, std::string>> Server::ConfigGet(
    std::span<const std::string_view> patterns) const {
  Config now = config();
  if (const auto view = shared_.cluster().view(); view->topology().replicas_wanted() != 0) {
    now.Set("replicas", std::to_string(view->topology().replicas_wanted())).IgnoreError();
    now.Set("vnodes", std::to_string(view->topology().vnode_count())).IgnoreError();
  }
  const bool are_all_names = std::ranges::all_of(patterns, IsOptionName);
  std::vector<std::pair<std::string, std::string>> found;
  for (const OptionRow* row : AllOptions()) {
    for (std::string_view name : {row->name, row->alias}) {
      const std::string_view asked_as =
          name.empty() ? name : AskedAs(name, patterns, are_all_names);
      if (!asked_as.empty()) found.emplace_back(asked_as, now.ShownValueOf(*row));
    }
  }
  return found;
}

std::optional<std::string> Server::WhyNotConfigSet(
    std::span<const std::string_view> names_and_values) const {
  std::lock_guard lock(mutex_);
  Config changed = config_;
  return ApplyOptions(names_and_values, shared_.cluster().view()->topology().replicas_wanted(),
                      &changed);
}

std::optional<std::string> Server::ConfigSet(std::span<const std::string_view> names_and_values) {
  std::lock_guard lock(mutex_);
  Config changed = config_;
  if (auto error = ApplyOptions(names_and_values,
                                shared_.cluster().view()->topology().replicas_wanted(), &changed))
    return error;
  if (const std::string_view name = NamesTls(names_and_values); !name.empty()) {
    if (absl::Status status = ConfigureTls(changed); !status.ok()) {
      return ConfigSetFailed(name, "Unable to update TLS configuration. Check server logs.");
    }
  }
  if (changed.fsync() != config_.fsync()) host_.ConfigureSyncing(changed);
  config_ = std::move(changed);
  kept_events_.Set(config_.GetText("notify-keyspace-events"));
  PublishConfigLocked();
  return std::nullopt;
}

absl::Status Server::ConfigureTls(const Config& config) {
  return config.uses_tls() ? host_.ConfigureTls(config) : absl::OkStatus();
}

absl::Status Server::ReloadTls() {
  std::lock_guard lock(mutex_);
  return ConfigureTls(config_);
}

std::optional<std::string> Server::ConfigRewrite() {
  if (identity_.config_file.empty()) return std::string(kNoConfigFile);
  std::lock_guard lock(rewrite_mutex_);
  absl::StatusOr<std::string> old = host_.ReadFile(identity_.config_file);
  absl::Status status = old.status();
  Config as_written;
  if (status.ok()) status = as_written.LoadText(*old, identity_.config_file);
  if (status.ok()) {
    const auto text = RewriteConfig(*old, identity_.config_file, config());
    status = text.ok() ? host_.ReplaceFile(identity_.config_file, *text) : text.status();
  }
  if (!status.ok()) return RewriteFailed(std::string(status.message()));
  std::lock_guard config_lock(mutex_);
  kept_events_.OnRewritten();
  if (!config_.has_unwritable_fsync()) return std::nullopt;
  return RewriteFailed(
      "all was saved but appendfsync, which a redis.conf cannot relax; use the flag");
}

Consistency Server::DefaultConsistency() const {
  std::lock_guard lock(mutex_);
  return config_.consistency();
}

std::string Server::QuorumsBelowMajority() const {
  const auto view = shared_.cluster().view();
  // Fewer nodes than wanted hold fewer replicas, and a majority of those is enough.
  const auto replicas = static_cast<uint32_t>(
      std::min<size_t>(view->topology().replicas_wanted(), view->members().size()));
  const Consistency levels = DefaultConsistency();
  std::string text;
  const auto check = [&](std::string_view name, const Level& level) {
    if (replicas == 0 || level.Of(replicas) >= Level::Quorum().Of(replicas)) return;
    text += fmt::format("{}={},", name, level.Of(replicas));
  };
  check("write-quorum", levels.write);
  check("read-quorum", levels.read);
  return text.empty() ? text : fmt::format("{}replicas={}", text, replicas);
}

// What is the cluster's is as that has it.
Config Server::config() const {
  std::lock_guard lock(mutex_);
  Config config = config_;
  const auto view = shared_.cluster().view();
  CHECK(config.Set("colocate", view->topology().colocation().text()).ok());
  if (const auto self = view->topology().IndexOf(shared_.cluster().self_id()))
    config.Set("zone", view->topology().nodes()[*self].zone).IgnoreError();
  return config;
}

void Server::PublishConfigLocked() {
  auto publish = [this](std::string_view name, std::atomic<uint64_t>* number) REQUIRES(mutex_) {
    number->store(static_cast<uint64_t>(config_.GetNumber(name)), std::memory_order_relaxed);
  };
  publish("request-timeout-ms", &request_timeout_ms_);
  const std::string atomic(config_.GetText("atomic-multi-key"));
  atomicity_ = atomic == "auto"  ? Atomicity::kAuto
               : atomic == "yes" ? Atomicity::kAlways
                                 : Atomicity::kOff;
  const std::string order(config_.GetText("pipeline-order"));
  pipeline_order_ = order == "auto"     ? std::nullopt
                    : order == "strict" ? std::optional(PipelineOrder::kStrict)
                                        : std::optional(PipelineOrder::kSlot);
  publish("client-query-buffer-limit", &query_buffer_bytes_max_);
  publish("timeout", &idle_timeout_s_);
  publish("tcp-keepalive", &tcp_keepalive_s_);
  publish("maxclients", &maxclients_);
  publish("protected-mode", &protected_mode_);
  shared_.slow_scripts().SetThreshold(
      static_cast<uint64_t>(config_.GetNumber("busy-reply-threshold")));
  shared_.min_replicas().Set(static_cast<uint32_t>(config_.GetNumber("min-replicas-to-write")));
  shared_.known_nodes().set_remove_after_ms(
      1000 * static_cast<uint64_t>(config_.GetNumber("remove-dead-after")));
  shared_.pacer().set_rate_bytes(static_cast<uint64_t>(config_.GetNumber("move-rate-bytes")));
  shared_.eviction().Set(config_.eviction());
  normal_limit_.Set(config_.buffer_limits().normal());
  pubsub_limit_.Set(config_.buffer_limits().pubsub());
  const std::string events = config_.GetText("notify-keyspace-events");
  shared_.channels().SetInterests(~kInterestsOfClients, ParseEventClasses(events).value());
  tracking_.SetKeysMax(static_cast<uint64_t>(config_.GetNumber("tracking-table-max-keys")));
  clients_.set_memory_bytes_max(config_.client_memory_bytes_max(memory_limit_bytes_));
  acl_sources_.set_all_channels(config_.GetText("acl-pubsub-default") == "allchannels");
  publish("acllog-max-len", &acl_log_entries_max_);
  publish("latency-tracking", &tracks_latency_);
  const auto configure = [this](CommandLog& log, std::string_view least,
                                std::string_view size) REQUIRES(mutex_) {
    log.Configure(static_cast<uint64_t>(config_.GetNumber(least)),  // -1 turns it off.
                  static_cast<uint64_t>(config_.GetNumber(size)));
  };
  configure(command_logs_.slow, "slowlog-log-slower-than", "slowlog-max-len");
  configure(command_logs_.large_requests, "commandlog-request-larger-than",
            "commandlog-large-request-max-len");
  configure(command_logs_.large_replies, "commandlog-reply-larger-than",
            "commandlog-large-reply-max-len");
  const auto threshold_ms = static_cast<uint64_t>(config_.GetNumber("latency-monitor-threshold"));
  const bool keeps = threshold_ms > 0 && threshold_ms < kDisabled / 1000;
  latency_threshold_us_.store(keeps ? threshold_ms * 1000 : kDisabled, std::memory_order_relaxed);
}

void Server::AtomicLimit::Set(const BufferLimit& limit) {
  hard_bytes.store(limit.hard_bytes, std::memory_order_relaxed);
  soft_bytes.store(limit.soft_bytes, std::memory_order_relaxed);
  soft_s.store(limit.soft_seconds, std::memory_order_relaxed);
}

void Server::Deliver(std::vector<Outbox::Delivery>* publishes) {
  acl_.Follow();  // first ends the subscriptions that a change at another node has forbidden
  std::shared_ptr<const ClusterView> view;
  for (Outbox::Delivery& publish : *publishes) {
    Subscribers::Accepts on_cluster_port;
    if (publish.from != kSelf && IsKeyspaceEvent(publish)) {
      if (view == nullptr) view = shared_.cluster().view();
      on_cluster_port = [&, from = publish.from](ChannelKind kind, std::string_view name) {
        return RelaysEvents(shared_.channels(), *view, from, kind, name);
      };
    }
    subscribers_.Deliver(std::move(publish), Load(pubsub_limit_.hard_bytes), on_cluster_port);
  }
  publishes->clear();
}

void Server::TellChanged(std::vector<KeysChanged>* changed) {
  for (const KeysChanged& each : *changed) {
    tracking_.OnChanged(each);
    waiters_.OnChanged(each);
  }
  changed->clear();
}

ChannelDirectory::Counts Server::SubscribersToldOn(Face face) const {
  if (face == Face::kCluster) return [](Peer peer) { return peer == kSelf; };
  return
      [view = shared_.cluster().view()](Peer peer) { return peer == kSelf || view->alive(peer); };
}

bool Server::PermitsIndex(const Indexes::Access& access) {
  const auto user = acl_.UserOfRequest(access.user);
  if (user == nullptr) return false;
  const uint8_t db = shared_.cluster().view()->topology().databases().Named(access.db);
  const uint8_t permissions = access.writes ? kMayReadAndWrite : kMayRead;
  if (MayUsePrefix(*user, access.row, access.args, db, access.prefix, permissions)) return true;
  const auto is_it = [&](const Client& client, const ClientWords&) {
    return client.id == access.connection;
  };
  const uint64_t now_ms = host_.WallUs() / 1000;
  LogDenied({.reason = AclReason::kKey,
             .context = "toplevel",
             .object = std::string(access.prefix) + '*',
             .user = user->name,
             .client = clients_.Fitting({{is_it}}, now_ms)},
            now_ms);
  return false;
}

void Server::LogDenied(AclLogEntry denial, uint64_t now_ms) {
  if (denial.client.ends_with('\n')) denial.client.pop_back();
  acl_.log().Add(std::move(denial), now_ms, acl_log_entries_max());
}

AuditCall Server::AuditOf(const CommandRow& row) const {
  if (!MayBeAudited(row)) return nullptr;
  const SessionCommand* command = SessionCommandOf(&row);
  if (command != nullptr && command->audit != nullptr) return command->audit;
  return (AclCategoriesOf(row) & (kAclAdmin | kAclWrite)) != 0 ? AuditAsChange : nullptr;
}

AuditRecord Server::AuditRecordOf(const Client& client, std::string_view command) {
  constexpr size_t kNameBytesMax = 128;
  const ClientWords words = clients_.WordsOf(client);
  AuditRecord record{.command = std::string(command),
                     .user = Shortened(words.user, kNameBytesMax),
                     .client = client.address,
                     .client_name = Shortened(words.name, kNameBytesMax),
                     .via = ModeOf(client.face),
                     .db = client.db};
  std::ranges::replace(record.command, '|', ' ');
  return record;
}

// Disconnects clients that have lost the permission for one of their subscriptions.
void Server::EndDeniedSubscriptions(const AclUsers& users) {
  subscribers_.Disconnect([&](const Client& client, ChannelKind kind, std::string_view name) {
    const auto user = users.Find(clients_.WordsOf(client).user);
    return user == nullptr || MayUseChannel(*user, name, kind == ChannelKind::kPattern);
  });
}

void Server::KeepLatency(std::string_view event, uint64_t duration_us) {
  latency_events_.Add(event, {host_.WallUs() / 1'000'000, duration_us / 1000});
}

void Server::ResetStatistics() {
  statistics_.Reset();
  command_statistics_.Reset();
  errors_.Reset();
  expired_keys_base_.store(shared_.counters().expired_keys(), std::memory_order_relaxed);
  expired_fields_base_.store(shared_.counters().expired_fields(), std::memory_order_relaxed);
  evicted_keys_base_.store(shared_.eviction().evicted_keys(), std::memory_order_relaxed);
}

// They end on any loop, and have numbers of their own, as if they were one more.
void Server::CountScript(const ScriptTally& tally) {
  std::lock_guard lock(scripts_mutex_);
  LoopStatistics& all = statistics_.OfLoop(shared_.settings().loops);
  LoopCommandStatistics& commands = command_statistics_.OfLoop(shared_.settings().loops);
  for (const ScriptTally::Command& each : tally.commands) {
    commands.Of(*each.row).AddUntimed(each.calls, each.failed, each.rejected);
    all.Add(Counter::kCommands, each.calls);
  }
  for (const auto& [code, times] : tally.errors) {
    if (times != 0) errors_.Add(code, times);
    all.Add(Counter::kErrors, times);
  }
}

std::optional<std::string> Server::Admit(bool loopback) {
  if (!clients_.Enter(maxclients())) return std::string(kMaxClients);
  const bool guarded = !loopback && protected_mode();
  if (!guarded || !acl_.Now().users->default_user().nopass) return std::nullopt;
  clients_.Leave();
  return std::string(kProtectedMode);
}

absl::StatusOr<std::string> Server::SettleUsers(bool joined) {
  const std::string requirepass = config().GetText("requirepass");
  return acl_sources_.Settle(requirepass, joined);
}

void Server::ProposeUsers(Node& node, uint64_t now_ms) {
  if (auto news = acl_sources_.TakeNews()) node.InsistOnRosterChange(*std::move(news), now_ms);
}

void Server::OnSecond(uint64_t now_ms) {
  waiters_.OnSecond();
  tracking_.OnSecond();
  statistics_.OnSecond(now_ms);
  audit_log_.OnSecond(now_ms);
  shared_.stripes().key_feed().EndIfUnread(now_ms);
  slot_maps_.Update(*shared_.cluster().view());  // Clients may read it at other nodes.
  const bool was_filling = Load(filling_since_ms_) != 0, is_filling = IsFilling(shared_);
  if (is_filling != was_filling) filling_since_ms_ = is_filling ? now_ms : 0;
  if (!is_filling) filled_bytes_before_ = shared_.counters().filled_bytes();
  acl_.Now();  // Connections of users that were deleted elsewhere are to end, also silent ones.
  Measure();
}

void Server::SampleLoad(uint64_t disk_bytes, uint64_t now_ms) {
  load_history_.Add(
      command_statistics_.totals_since_start(),
      {.at_ms = now_ms, .disk_bytes = disk_bytes, .memory_bytes = Measure().rss_bytes});
}

ProcessFacts Server::Measure() {
  ProcessFacts facts = host_.Measure();
  facts.write_throttled_ms += shared_.counters().throttled_ms();
  RaisePeak(used_memory_peak_bytes_, facts.used_memory_bytes);
  RaisePeak(kept_peak_bytes_, shared_.eviction().kept_bytes());
  return facts;
}

InfoFacts Server::BasicFacts(uint64_t now_ms) { return FactsOf({}, now_ms); }

InfoFacts Server::FactsOf(std::span<const std::string_view> sections, uint64_t now_ms) {
  const auto shows = [&](auto... names) { return (ShowsInfo(sections, names) || ...); };
  InfoFacts facts;
  facts.identity = identity_;
  facts.totals = statistics_.total();
  facts.rates = statistics_.rates();
  facts.ports = ports_;
  facts.bind = bind_;
  facts.loading = loading_.figures();
  if (saver_ != nullptr && shows("persistence")) facts.saves = saver_->figures();
  facts.now_ms = now_ms;
  facts.wall_us = host_.WallUs();
  facts.clients = clients_.size();
  if (shows("clients", "memory")) facts.client_figures = clients_.figures();
  facts.tracking = tracking_.figures();
  facts.maxclients = static_cast<int64_t>(maxclients());
  facts.disk_failed = shared_.disk().failed() || shared_.disk().full();
  facts.scripts = shared_.scripts().size();
  facts.script_bytes = shared_.scripts().bytes();
  const auto libraries = shared_.scripts().libraries();
  facts.libraries = libraries->all().size();
  facts.functions = libraries->functions();
  facts.expired_keys =
      shared_.counters().expired_keys() - expired_keys_base_.load(std::memory_order_relaxed);
  facts.expired_fields =
      shared_.counters().expired_fields() - expired_fields_base_.load(std::memory_order_relaxed);
  facts.evicted_keys =
      shared_.eviction().evicted_keys() - evicted_keys_base_.load(std::memory_order_relaxed);
  facts.kept_bytes = shared_.stripes().KeptBytes();
  facts.kept_peak_bytes = RaisePeak(kept_peak_bytes_, facts.kept_bytes);
  facts.maxmemory = shared_.eviction().settings().bytes_max;
  if (shows("memory", "persistence", "cpu", "kindred")) facts.process = Measure();
  if (shows("memory")) {
    facts.used_memory_peak_bytes = Load(used_memory_peak_bytes_);
    facts.startup_memory_bytes = startup_memory_bytes_;
    FillRecords(shared_, &facts);
    std::lock_guard lock(mutex_);
    facts.maxmemory_policy = config_.GetText("maxmemory-policy");
  }
  if (shows("kindred", "nodes")) FillCluster(&facts);
  return facts;
}

std::string Server::Info(Face face, std::span<const std::string_view> sections, bool tells_keys,
                         uint64_t now_ms, const ShownRole& role) {
  InfoFacts facts = FactsOf(sections, now_ms);
  facts.face = face;
  facts.role = role;
  if (ShowsInfo(sections, "commandstats") || ShowsInfo(sections, "latencystats")) {
    facts.commands = command_statistics_.totals();
    facts.percentiles = config().percentiles();
  }
  if (tells_keys && ShowsInfo(sections, "hotkeys")) {
    facts.hot_keys = hot_keys_.Hottest(kHotKeysOfInfo, host_.SteadyNs() / 1'000'000);
  }
  facts.errors = errors_.counts();
  facts.denied = acl_.log().totals();
  const ChannelDirectory::Counts counts = SubscribersToldOn(face);
  for (size_t kind = 0; kind < kChannelKinds; ++kind) {
    facts.channels[kind] = shared_.channels().CountNames(static_cast<ChannelKind>(kind), counts);
  }
  std::vector<Counts::Number> keyspace = CountKeys(face);
  facts.keyspace = keyspace;
  return InfoText(facts, sections);
}

void Server::FillCluster(InfoFacts* facts) {
  std::shared_ptr<const ClusterView> view = shared_.cluster().view();
  facts->node_id = shared_.cluster().self_id();
  facts->epoch = view->epoch();
  facts->cluster_peer_version = view->peer_version();
  facts->is_finalized = view->data_format() >= kFormatAfterFinalize;
  facts->data_format = view->data_format();
  if (shared_.cluster().finalized_format() != 0)
    facts->slots_to_migrate = shared_.stripes().slots_to_split();
  facts->nodes = view->members().size();
  for (Peer peer : view->members()) facts->nodes_alive += view->alive(peer) ? 1 : 0;
  for (Peer peer : view->members()) facts->nodes_catching_up += view->IsCatchingUp(peer) ? 1 : 0;
  facts->is_catching_up = view->sync_state(kSelf).is_catching_up;  // also while isolated
  facts->vnodes = view->topology().vnode_count();
  facts->is_moving = view->topology().is_moving();
  facts->is_filling = IsFilling(shared_);
  facts->filled_keys = shared_.counters().filled_keys();
  facts->filled_bytes = shared_.counters().filled_bytes();
  facts->scrubbed_bytes = shared_.counters().scrubbed_bytes();
  facts->wrong_digests = shared_.counters().wrong_digests();
  facts->background_pace = shared_.pacer().percent();
  if (facts->is_filling) FillFilling(*view, facts);
  if (const auto progress = shared_.counters().catching_up(); progress.since_ms != 0) {
    facts->catch_up_s = (std::max(facts->now_ms, progress.since_ms) - progress.since_ms) / 1000;
    facts->catch_up_vnodes = progress.vnodes;
    facts->catch_up_bytes = progress.bytes;
  }
  facts->below_majority = QuorumsBelowMajority();
  {
    std::lock_guard lock(mutex_);
    facts->unsafe_lines = config_.UnsafeLines();
  }
  facts->join_trouble = host_.JoinTrouble();
  facts->peer_tls = host_.peer_tls();
  facts->vnodes_to_compare = shared_.counters().vnodes_to_compare();
  facts->healed_keys = shared_.counters().healed_keys();
  facts->settled_keys = shared_.counters().settled_keys();
  facts->retried_writes = shared_.counters().retried_writes();
  facts->reaped_pages = shared_.counters().reaped_pages();
  facts->staged_pages = shared_.counters().staged_pages();
  FillFloor(shared_, *view, facts);
  FillHints(shared_, *view, facts);
  FillMembers(shared_, *view, facts);
  FillFaults(shared_, *view, facts);
  if (view->has_sites())
    facts->sites = SiteFactsOf(*view, shared_.changes().BehindSinceMs(), facts->now_ms);
  const ClusterTime::OwnClock clock = shared_.time().own_clock();
  facts->clock = NameOf(clock.state);
  facts->clock_off_ms = clock.off_ms;
  const auto vnodes = VnodeFactsOf(*view);
  facts->vnodes_held = vnodes->held.size();
  facts->vnodes_primary = vnodes->primary.size();
  facts->vnodes_without_majority = vnodes->redundancy.without_majority;
  facts->vnodes_blocked_by_move = vnodes->redundancy.blocked_by_move;
}

std::shared_ptr<const Server::VnodeFacts> Server::VnodeFactsOf(const ClusterView& view) {
  std::lock_guard lock(mutex_);
  if (vnode_facts_ != nullptr && vnode_facts_->view_version == view.version()) return vnode_facts_;
  VnodeFacts facts{view.version(), RedundancyOf(view)};
  const uint32_t vnodes = view.members().empty() ? 0 : view.topology().vnode_count();
  for (uint32_t vnode = 0; vnode < vnodes; ++vnode) {
    if (view.IsReplica(vnode)) facts.held.push_back(vnode);
    if (view.PrimaryOf(vnode) == kSelf) facts.primary.push_back(vnode);
  }
  return vnode_facts_ = std::make_shared<const VnodeFacts>(std::move(facts));
}

// What it gets is counted by what others have told of all vnodes that it does not hold yet
// (loop/far_counts.h).
void Server::FillFilling(const ClusterView& view, InfoFacts* facts) {
  std::vector<uint32_t> gets;
  uint64_t lacks = 0;
  for (uint32_t vnode = 0; vnode < view.topology().vnode_count(); ++vnode) {
    if (view.IsReplica(vnode)) continue;
    ++lacks;
    if (view.HasToFill(vnode)) gets.push_back(vnode);
  }
  const uint64_t since_ms = Load(filling_since_ms_);
  facts->filling_s = since_ms == 0 ? 0 : (std::max(facts->now_ms, since_ms) - since_ms) / 1000;
  facts->filling_bytes =
      facts->filled_bytes - std::min(facts->filled_bytes, Load(filled_bytes_before_));
  facts->filling_keys =
      SumOfKeys(shared_.stripes().CountKeys(shared_.cluster().view()->topology(), gets));
  const uint64_t far_keys = SumOfKeys(shared_.counters().far_keys());
  if (lacks == 0 || far_keys == 0) return;
  facts->filling_keys_total = std::max(facts->filling_keys, far_keys * gets.size() / lacks);
}

std::vector<Counts::Number> Server::CountKeys(Face face) {
  std::shared_ptr<const ClusterView> view = shared_.cluster().view();
  if (view->members().empty()) return {};
  const auto vnodes = VnodeFactsOf(*view);
  const std::vector<Counts::Number> here = shared_.stripes().CountKeys(
      view->topology(), face == Face::kPlain ? vnodes->held : vnodes->primary);
  const std::vector<Counts::Number> far = shared_.counters().far_keys();
  std::vector<Counts::Number> by_name;
  for (uint8_t named = 0; named < kDatabases; ++named) {
    const uint8_t stored = view->topology().databases().Stored(named);
    by_name.push_back(here[stored]);
    if (face == Face::kPlain) by_name.back().AddTotal(far[stored]);
  }
  return by_name;
}

}  // namespace kindred
