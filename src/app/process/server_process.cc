#include "process/server_process.h"

#include <algorithm>
#include <chrono>
#include <fstream>
#include <span>
#include <sstream>
#include <string>
#include <thread>
#include <utility>

#include "absl/strings/ascii.h"
#include "acl/secrets.h"
#include "base/bytes.h"
#include "base/hex.h"
#include "base/quorum_warning.h"
#include "base/random.h"
#include "base/saved_text.h"
#include "command/redis_version.h"
#include "directory/successor.h"
#include "fmt/format.h"
#include "http/http_port.h"
#include "indexing/indexes.h"
#include "lua/meter.h"
#include "network/acceptor.h"
#include "network/hmac.h"
#include "process/allocator.h"
#include "process/boot_node.h"
#include "process/cluster_search.h"
#include "process/directories.h"
#include "process/http_routes.h"
#include "process/internal_client.h"
#include "process/process_facts.h"
#include "process/startup_import.h"
#include "process/succession.h"
#include "replica/valid_entries.h"
#include "server/command_families.h"
#include "system/log.h"
#include "system/resource_limits.h"
#include "system/service_manager.h"
#include "system/wall_clock.h"

namespace kindred {
namespace {

using std::chrono::milliseconds;
using Clock = std::chrono::steady_clock;

// What is in flight when the end comes has so long to finish.
constexpr milliseconds kDrainMax(3000);
constexpr milliseconds kDrainLookEvery(5);
// By then the other nodes have heard of the end, and pass no more commands on to this one.
constexpr milliseconds kStandDown(250);
// Half the time for which members serve a node that has left (routing/forward_receiver.cc).
constexpr milliseconds kRedirectAfterLeaving(5000);
constexpr uint64_t kLooksRemembered = 256;  // at what is read: about a minute
constexpr size_t kWorkersMin = 8;           // they mostly wait for the disk
constexpr size_t kWorkersMax = 16;
// Work that may wait for the pool; loops keep the rest.
constexpr size_t kWorkerTasksMax = 10000;
constexpr size_t kScriptWorkers = 16;  // for long scripts and commands, and for searches

uint64_t RandomSeed() {
  uint64_t seed = 0;
  for (char c : SecretRandomBytes(8)) seed = seed << 8 | static_cast<uint8_t>(c);
  return seed;
}

absl::StatusOr<std::string> ReadSecret(const Config& config, std::string_view option) {
  const std::string& path = config.GetText(option);
  if (path.empty()) return std::string();
  std::ifstream file(path, std::ios::binary);
  std::ostringstream bytes;
  if (!file || !(bytes << file.rdbuf())) {
    return absl::FailedPreconditionError(
        fmt::format("the {} {} cannot be read, or is empty", option, path));
  }
  std::string secret(absl::StripAsciiWhitespace(bytes.str()));
  if (WithoutByteOrderMark(secret).empty()) {
    return absl::FailedPreconditionError(fmt::format("the {} {} is empty", option, path));
  }
  return secret;
}

// The replicas of a key take the same writes. Memtables of different sizes do not fill, and are not
// flushed, on all of them in the same moment.
RocksSettings StoreSettings(const Config& config, const MemoryPlan& memory) {
  Random random(RandomSeed());
  RocksSettings settings;
  settings.expected_file = kAclFileName;
  settings.is_valid = IsValidEntry;
  settings.cores = UsableCores();
  settings.block_cache_bytes = memory.block_bytes;
  settings.memtable_bytes = memory.memtable_bytes;
  const uint64_t spare = settings.memtable_bytes - kMemtableBytesMin;
  settings.memtable_bytes -= random.Below(std::min(spare, settings.memtable_bytes / 3) + 1);
  settings.sync_interval = std::chrono::milliseconds(config.GetNumber("sync-interval-ms"));
  settings.fsync = FsyncOf(config);
  return settings;
}

// What the kernel has for its page cache, beside the node's own `cache_bytes`.
uint64_t PageCacheLimit(uint64_t cache_bytes) {
  return std::max(MemoryLimit(uv_get_free_memory() + cache_bytes), cache_bytes) - cache_bytes;
}

// A snapshot has only what is durable, and a pipeline's earlier writes may not be so yet. The data
// of a failing disk can still be fetched.
absl::StatusOr<RedisClient> ConnectForSave(RocksStore& store, Loop& loop) {
  constexpr std::chrono::seconds kWaitMax(10);
  if (store.healthy() && !store.WaitDurable(store.last_sequence(), kWaitMax))
    return absl::UnavailableError("the disk has not taken the latest writes in time");
  return ConnectInternally(loop);
}

uint32_t LoopCount(const Config& config) {
  const auto asked = static_cast<uint32_t>(config.GetNumber("threads"));
  return asked > 0 ? asked : DefaultThreads(UsableCores(), MeasureProcess().memory_limit_bytes);
}

}  // namespace

ServerProcess::ServerProcess(const Config& config, const ProcessIdentity& identity, int store_files,
                             Background& background, JoinRequest& joins, Role role)
    : config_(config),
      process_(identity),
      store_files_(store_files),
      background_(background),
      joins_(joins),
      role_(role),
      memory_(PlanMemory(config.cache_bytes(MeasureProcess().memory_limit_bytes))),
      signals_([this] {
        FollowLogFile();
        // The log tells what has come of it.
        static_cast<void>(server_->ReloadTls());
      }),
      began_us_(SteadyClockUs()) {
  SetReportedRedisVersion(config.GetText("redis-version"));
}

// The commit thread tells the loops, so it has to end first.
ServerProcess::~ServerProcess() {
  if (store_ != nullptr) store_->Close();
}

absl::Status ServerProcess::Run() {
  if (absl::Status status = ReadClusterSecret(); !status.ok()) return status;
  if (absl::Status status = ConfigureTls(); !status.ok()) return status;
  const bool has_secret = !handshake_.secret.empty();
  if (absl::Status status = listeners_.Open(config_, has_secret); !status.ok()) return status;
  if (!listeners_.http_trouble().empty()) config_.ForgoHttpPort();
  if (absl::Status status = PlanStartupImport(config_); !status.ok()) return status;
  if (absl::Status status = OpenStore(); !status.ok()) return status;
  if (absl::Status status = BootNode(); !status.ok()) return status;
  LetLeasesEnd();
  StartLoops();
  absl::Status status = EnterCluster();
  if (status.ok() && !signals_.told_to_end() && role_ != Role::kSuccessor) {
    ServeClients();
    status = WaitForTheEnd();
  }
  Stop();
  return status;
}

absl::Status ServerProcess::ReadClusterSecret() {
  auto secret = ReadSecret(config_, "cluster-secret-file");
  if (!secret.ok()) return secret.status();
  handshake_.secret = *std::move(secret);
  auto secondary = ReadSecret(config_, "cluster-secret-secondary-file");
  if (!secondary.ok()) return secondary.status();
  handshake_.secondary_secret = *std::move(secondary);
  handshake_.hmac = HmacSha256;
  return absl::OkStatus();
}

absl::Status ServerProcess::ConfigureTls() {
  return config_.uses_tls() ? tls_.Configure(TlsSettingsOf(config_)) : absl::OkStatus();
}

absl::Status ServerProcess::OpenStore() {
  const bool log_waits = LogWaitsForData(config_);
  RocksSettings settings = StoreSettings(config_, memory_);
  settings.open_files_max = store_files_;
  const std::string dir = config_.data_dir();
  auto store = RocksStore::Open(role_ == Role::kSuccessor ? SuccessorDir(dir) : dir, settings);
  wants_successor_ = role_ == Role::kNode && absl::IsDataLoss(store.status()) && HasReplicas(dir);
  if (!store.ok()) return store.status();
  store_ = *std::move(store);
  if (log_waits) return StartLog(config_.GetText("loglevel"), config_.GetText("logfile"));
  return absl::OkStatus();
}

absl::Status ServerProcess::BootNode() {
  Random random(RandomSeed());
  auto booted = kindred::BootNode(config_, *store_, ListenersOfStore(), is_try(), random);
  if (role_ == Role::kNode && absl::IsDataLoss(booted.status())) {
    store_->Close();
    wants_successor_ = HasReplicas(config_.data_dir());
  }
  if (!booted.ok()) return booted.status();
  boot_sequence_ = booted->sequence;
  identity_ = std::move(booted->identity);
  handshake_.self = identity_.self;
  handshake_.actor = identity_.actor;
  return CheckStoredTlsRequirement(config_, *store_, identity_.topology.nodes().size());
}

// The commit thread calls them, from before there are loops.
CommitListeners ServerProcess::ListenersOfStore() {
  return {[this](uint64_t sequence) {
            if (!loops_ready_.load(std::memory_order_acquire)) return;
            for (auto& loop : loops_) loop->inbox().OnDurable(sequence);
          },
          [this](const std::string& error) {
            Log(LogLevel::kWarning, "disk failure, writes are refused until it recovers: {}",
                error);
            if (loops_ready_.load(std::memory_order_acquire)) shared_->disk().set_failed(true);
          },
          [this](std::chrono::microseconds took, bool synced) {
            if (!loops_ready_.load(std::memory_order_acquire)) return;
            server_->NoteLatency(synced ? "aof-fsync-always" : "aof-write",
                                 static_cast<uint64_t>(took.count()));
          },
          [this](std::chrono::microseconds took) {
            if (loops_ready_.load(std::memory_order_acquire)) host_->OnSynced(took);
          }};
}

// What this node had written last, and not yet told all nodes that read under its leases, shows
// from now on. They have to have stopped.
void ServerProcess::LetLeasesEnd() const {
  auto lease_us = static_cast<uint64_t>(config_.GetNumber("read-lease-ms")) * 1000;
  if (lease_us != 0 && identity_.topology.HasSites()) lease_us = Leases::kFarMsMax * 1000;
  const uint64_t now_us = SteadyClockUs(), end_us = began_us_ + lease_us;
  if (!identity_.lived_before || now_us >= end_us) return;
  std::this_thread::sleep_for(std::chrono::microseconds(end_us - now_us));
}

void ServerProcess::MakeServer(uint32_t loops) {
  Settings settings = config_.settings(loops);
  settings.cache_bytes = memory_.record_bytes;
  settings.key_uses_bytes_max = memory_.key_uses_bytes_max;
  settings.missed_keys_bytes_max = memory_.missed_keys_bytes_max;
  shared_ = std::make_unique<Shared>(settings, *store_, identity_);
  handshake_.vetter = &shared_->guard();
  LuaMeter::SetClock(SteadyClockUs);
  shared_->indexes().vectors().set_bytes_max(memory_.vector_bytes_max);
  shared_->scripts().set_log(
      [](int level, std::string_view text) { Log(static_cast<LogLevel>(level), "{}", text); });
  shared_->leases().BeginAt(began_us_);
  // A member that comes back is no primary until it is linked to the others (EnterCluster).
  shared_->cluster().SetStandsDown(identity_.topology.nodes().size() > 1);
  watch_ = std::make_unique<NodeWatch>(*shared_, *store_, boot_sequence_);
  ProcessIdentity process = process_;
  process.run_id = HexEncode(SecretRandomBytes(20));
  process.first_client_id = FirstClientId(ByteReader(SecretRandomBytes(8)).U64());
  process.started_ms = SteadyTimeMs();
  peer_tls_ =
      std::make_unique<PeerTls>(TlsSettingsOf(config_).peers, tls_, *store_, shared_->cluster(),
                                SeeksCluster(config_, identity_, is_try()));
  host_ = std::make_unique<ProcessHost>(*store_, tls_, *peer_tls_, memory_, joins_);
  server_ = std::make_unique<Server>(SessionCommandFamilies(), config_, *shared_, *host_,
                                     std::move(process));
  saver_ = std::make_unique<BackgroundSaver>(
      BackgroundSaver::Deps{config_.GetText("dir"), config_.GetText("dbfilename"),
                            [this] { return ConnectForSave(*store_, *loops_.back()); },
                            [this] { return store_->RoomBytes(); },
                            [this] { return server_->command_statistics().CountWrites(); }});
  server_->set_saver(saver_.get());
  migrator_ = std::make_unique<KeyMigrator>([this] { return ConnectInternally(*loops_.back()); });
  server_->migrate = std::bind_front(&KeyMigrator::Start, migrator_.get());
  const auto measure_disk = [this] { return host_->MeasureStoreDisk(); };
  listeners_.SetHttpPort(MakeHttpPort(*server_, AllHttpRoutes(*server_, measure_disk)));
}

void ServerProcess::StartLoops() {
  const uint32_t loops = LoopCount(config_);
  MakeServer(loops);
  peer_trust_ = std::make_unique<PeerTrust>(*server_, !handshake_.secret.empty());
  workers_ = std::make_unique<WorkerPool>(
      std::clamp<size_t>(UsableCores(), kWorkersMin, kWorkersMax), kWorkerTasksMax);
  script_workers_ = std::make_unique<WorkerPool>(kScriptWorkers, kWorkerTasksMax);
  const auto try_load = [this](std::span<const std::string> keys, std::vector<std::string>* values,
                               std::span<const uint8_t> omits_bodies) {
    return store_->TryLoad(keys, values, omits_bodies);
  };
  const auto try_scan = [this](const ScanRequest& request) { return store_->TryScan(request); };
  const auto new_async_loads = [this] { return store_->NewAsyncLoads(); };
  const Loop::Deps deps{*server_,   *shared_,        *store_,   try_load,
                        try_scan,   new_async_loads, *workers_, *script_workers_,
                        handshake_, *peer_trust_,    tls_,      *peer_tls_};
  for (uint32_t i = 0; i < loops; ++i) {
    loops_.push_back(std::make_unique<Loop>(deps, i, loops, RandomSeed()));
  }
  loops_ready_.store(true, std::memory_order_release);
  const std::vector<int> peers = listeners_.TakePeers();
  loops_[0]->BeginSearch(
      {*config_.join(), identity_.self.host, HostsOf(peers), config_.ports().peer,
       static_cast<size_t>(config_.GetNumber("join-nodes")),
       config_.GetText("join-quorum") == "all",
       static_cast<uint64_t>(config_.GetNumber("join-delay-ms"))},
      SeeksCluster(config_, identity_, is_try()));
  loops_[0]->ListenForPeers(peers, /*loopback_only=*/handshake_.secret.empty());
  for (auto& loop : loops_) loop->Start(loops_);
}

// No client is served before the node is a member: what it wrote here alone would be in the way. A
// member that comes back asks for nothing.
absl::Status ServerProcess::EnterCluster() {
  Loop& first = *loops_[0];
  ClusterSearch search(config_, is_try(), first, *shared_, signals_);
  if (search.is_needed()) {
    first.Call([&first] { first.SetLoading(true); });
    listeners_.AcceptClients(first);
    absl::Status found = search.Find();
    may_be_member_ = search.may_be_member();
    if (!found.ok()) return found;
    if (!search.has_joined()) peer_tls_->OnOwnCluster();
  }
  has_cluster_ = true;
  search.WaitForPeers();
  if (absl::Status status = refused_.Look(*shared_); !status.ok()) return status;
  if (!signals_.told_to_end()) shared_->cluster().SetStandsDown(false);
  if (!signals_.told_to_end()) {
    absl::Status settled = SettleUsers(search.has_joined());
    if (!settled.ok()) return settled;
  }
  if (IsStartupImportDue(config_)) {
    absl::Status imported = signals_.told_to_end() ? absl::OkStatus() : ImportRedisFiles();
    if (signals_.told_to_end()) return absl::OkStatus();
    if (!imported.ok()) return imported;
  }
  search.LetOthersJoin();
  return absl::OkStatus();
}

// Clients get -LOADING until it has succeeded.
absl::Status ServerProcess::ImportRedisFiles() {
  server_->loading().Begin(WallClockUs());
  listeners_.AcceptClients(*loops_[0]);
  auto next_look = Clock::now();
  absl::Status status = RunStartupImport(config_, *loops_[0], *store_, [&] {
    if (Clock::now() < next_look) return signals_.told_to_end();
    next_look = Clock::now() + watch_->pause();
    watch_->Look();
    ShareMemory();
    return signals_.Wait(milliseconds(0));
  });
  if (status.ok()) server_->loading().End();
  return status;
}

// Before the first client, so that nobody slips in while no password is known yet.
absl::Status ServerProcess::SettleUsers(bool has_joined) {
  const auto note = server_->SettleUsers(has_joined);
  if (!note.ok()) return absl::FailedPreconditionError(note.status().message());
  if (!note->empty()) Log(LogLevel::kNotice, "{}", *note);
  Loop& first = *loops_[0];
  first.Call([this, &first] { server_->ProposeUsers(first.node(), first.now_ms()); });
  return absl::OkStatus();
}

void ServerProcess::ServeClients() {
  Loop& first = *loops_[0];
  first.Call([&first] { first.SetLoading(false); });
  listeners_.AcceptClients(first);
  if (!listeners_.http_trouble().empty()) {
    Log(LogLevel::kWarning, "this node runs without HTTP: {}", listeners_.http_trouble());
  }
  Log(LogLevel::kNotice, "ready: {}{} threads, data in {}", listeners_.ports(), loops_.size(),
      config_.data_dir());
  const std::string& unix_socket = listeners_.unix_socket();
  if (!unix_socket.empty()) Log(LogLevel::kNotice, "ready on the unixsocket {}", unix_socket);
  const std::string& pid_file = config_.GetText("pidfile");
  if (!background_.Ready(pid_file)) {
    Log(LogLevel::kWarning, "the pidfile {} cannot be written", pid_file);
  }
  TellServiceManagerReady();
}

absl::Status ServerProcess::WaitForTheEnd() {
  auto next_second = Clock::now();
  std::string below_majority;
  while (!signals_.Wait(watch_->pause())) {
    if (shared_->cluster().has_left()) {
      Log(LogLevel::kNotice,
          "this node has left the cluster and handed over all its data; {} can be deleted when it "
          "has stopped",
          config_.GetText("dir"));
      RedirectClusterClients();
      return absl::OkStatus();
    }
    if (shared_->cluster().is_replaced()) {
      return absl::FailedPreconditionError(
          fmt::format("this node was removed or replaced, or its join was cancelled, and its data "
                      "in {} is obsolete: to join again it needs an empty directory",
                      config_.GetText("dir")));
    }
    if (absl::Status status = refused_.Look(*shared_); !status.ok()) return status;
    join_target_ = TakeJoinTarget(joins_, *server_);
    if (join_target_.has_value()) return absl::OkStatus();
    watch_->Look();
    peer_tls_->Review();
    UpdateSentinel();
    wants_successor_ = role_ != Role::kDamaged && watch_->is_to_be_succeeded();
    if (wants_successor_) return absl::DataLossError(store_->error());
    ShareMemory();
    if (Clock::now() < next_second) continue;
    next_second = Clock::now() + milliseconds(1000);
    server_->OnSecond(SteadyTimeMs());
    server_->SampleLoad(StoreBytes(store_->dir()), SteadyTimeMs());
    if (std::string now = server_->QuorumsBelowMajority(); now != below_majority) {
      below_majority = std::move(now);
      if (!below_majority.empty()) Log(LogLevel::kWarning, "{}", QuorumWarning(below_majority));
    }
    FollowLogFile();  // logrotate sends no signal where it was set up for a Redis
    KeepHugePagesWhole();
    ReloadChangedTlsFiles();
    const Config config = server_->config();
    SetLogLevel(config.GetText("loglevel"));
    SetLogFormat(config.GetText("log-format"));
  }
  return absl::OkStatus();
}

// Called once a second. Files that cannot be used are tried again at each check.
void ServerProcess::ReloadChangedTlsFiles() {
  if (!config_.uses_tls()) return;
  const Config config = server_->config();
  const int64_t interval_s = config.GetNumber("tls-auto-reload-interval");
  if (interval_s == 0 || ++seconds_since_tls_check_ < interval_s) return;
  seconds_since_tls_check_ = 0;
  const TlsSettings settings = TlsSettingsOf(config);
  if (!tls_.HaveFilesChanged(settings)) return;
  if (const absl::Status dates = CheckCertificateDates(settings); !dates.ok()) {
    Log(LogLevel::kWarning, "the TLS configuration is unchanged: {}", std::string(dates.message()));
    return;
  }
  server_->ReloadTls().IgnoreError();
}

// A cluster client reads a new slot map when it gets MOVED. Not all do so at a dead address.
void ServerProcess::RedirectClusterClients() {
  UpdateSentinel();
  for (auto& loop : loops_) loop->OnLeft();
  const auto end = Clock::now() + kRedirectAfterLeaving;
  while (Clock::now() < end && !signals_.Wait(watch_->pause())) watch_->Look();
}

// Subscribers hear of a new master also when no client asks for it.
void ServerProcess::UpdateSentinel() {
  if (!server_->replica_roles().needs_updates()) return;
  const auto view = shared_->cluster().view();
  const uint64_t now_ms = SteadyTimeMs();
  Sentinel& sentinel = server_->sentinel();
  server_->replica_roles().Update(sentinel.OwnRole(*view, sentinel.Update(*view, now_ms)), now_ms);
}

void ServerProcess::ShareMemory() {
  CacheBudget& records = shared_->stripes().cache_budget();
  const RocksStore::MemoryFigures store = store_->memory();
  need_.record_bytes = records.used();
  need_.stored_entries = store.entries;
  need_.key_uses_bytes = shared_->eviction().uses().bytes();
  need_.vector_bytes = shared_->indexes().vectors().bytes();
  need_.body_bytes = store_->value_log_figures().live_bytes;
  need_.read_records -= need_.read_records / kLooksRemembered;
  need_.read_records += store.found - std::exchange(found_in_store_, store.found);
  const MemoryPlan plan = PlanMemory(memory_.all_bytes, need_);
  store_->SetBlockCacheBytes(plan.block_bytes);
  if (need_.body_bytes != 0) store_->SetPageCacheBytes(PageCacheLimit(memory_.all_bytes));
  records.set_bytes_max(plan.record_bytes);
}

void ServerProcess::Stop() {
  Log(LogLevel::kNotice, "stopping: finishing the requests in flight");
  saver_->Stop();
  migrator_->Stop();
  shared_->cluster().SetStandsDown(true);
  UpdateSentinel();
  for (auto& loop : loops_) loop->BeginDrain();
  if (!shared_->cluster().links().empty()) std::this_thread::sleep_for(kStandDown);
  const auto deadline = Clock::now() + kDrainMax;
  const auto drained = [](const auto& loop) { return loop->drained(); };
  const auto is_at_rest = [&] {
    const auto is_alive = [view = shared_->cluster().view()](Peer peer) {
      return view->alive(peer);
    };
    return std::ranges::all_of(loops_, drained) &&
           !shared_->events().delivery().IsWaiting(is_alive);
  };
  while (!is_at_rest() && Clock::now() < deadline) std::this_thread::sleep_for(kDrainLookEvery);
  for (auto& loop : loops_) loop->BeginStop();
  for (auto& loop : loops_) loop->Join();
  server_->audit_log().Flush();
  workers_->Stop();
  shared_->slow_scripts().KillAll();
  shared_->indexes().Stop();
  script_workers_->Stop();
  // Nothing can name a time any more, and all that was named is queued before the mark.
  store_->Commit(LastBatch(*shared_));
  store_->Close();
  Log(LogLevel::kNotice, "stopped");
}

}  // namespace kindred
