#include "tools/local.h"

#include <arpa/inet.h>
#include <netinet/in.h>
#include <signal.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <cstdlib>
#include <ctime>
#include <filesystem>
#include <memory>
#include <thread>

#include "absl/strings/match.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "fmt/format.h"
#include "tools/child_server.h"
#include "tools/redis_client.h"

namespace kindred {
namespace {

using Clock = std::chrono::steady_clock;
using std::chrono::milliseconds;

constexpr milliseconds kReadyMax(60000);
constexpr milliseconds kStopMax(10000);
constexpr milliseconds kLookEvery(50);
constexpr int kAskTimeoutMs = 2000;
// Of the machine's memory, for the data that all nodes together keep in it.
constexpr int kCachePercent = 33;
// The longest distance between a node's plain port and its other ones.
constexpr int kPortsApart = 300;
constexpr const char* kHost = "127.0.0.1";
// Where a data directory has it, it holds a database.
constexpr const char* kDatabaseFile = "CURRENT";
// In the errors of a server that has a password.
constexpr const char* kWrongPassword = "WRONGPASS";
constexpr const char* kNoPassword = "NOAUTH";

void Say(const std::string& line) {
  fmt::print("{}\n", line);
  std::fflush(stdout);
}

bool IsOnPath(const std::string& program) {
  const char* path = std::getenv("PATH");
  const std::vector<std::string> folders = absl::StrSplit(path == nullptr ? "" : path, ':');
  return std::any_of(folders.begin(), folders.end(), [&program](const std::string& folder) {
    return access((folder + "/" + program).c_str(), X_OK) == 0;
  });
}

void Complain(const std::string& sentence) { fmt::print(stderr, "kindred: {}\n", sentence); }

bool IsTaken(int port) {
  const int probe = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
  if (probe < 0) return false;
  const int on = 1;
  setsockopt(probe, SOL_SOCKET, SO_REUSEADDR, &on, sizeof on);  // as the server does
  sockaddr_in address{};
  address.sin_family = AF_INET;
  address.sin_port = htons(static_cast<uint16_t>(port));
  inet_pton(AF_INET, kHost, &address.sin_addr);
  const bool is_bound = bind(probe, reinterpret_cast<sockaddr*>(&address), sizeof address) == 0;
  const bool is_taken = !is_bound && errno == EADDRINUSE;
  close(probe);
  return is_taken;
}

bool Has(const std::vector<std::string>& words, const std::string& option) {
  return std::any_of(words.begin(), words.end(), [&option](const std::string& word) {
    return word == option || word.starts_with(option + "=");
  });
}

class LocalCluster {
 public:
  explicit LocalCluster(const LocalOptions& options) : options_(options) {}

  int Run();

 private:
  struct Node {
    int port = 0;
    bool is_new = false;
    bool reported = false;  // its end has been told
    std::unique_ptr<ChildServer> server;
  };

  std::string Prepare();
  std::vector<std::string> ServerArgs(int index, const std::filesystem::path& dir) const;
  std::string StartAll();
  std::string StartNode(Node& node);
  std::string WaitUntilReady(Node& node, size_t members);
  bool IsReady(const Node& node, size_t members) const;
  bool Interrupted(milliseconds wait);
  std::string HttpAddress() const;
  void TellWhatToType() const;
  std::string Watch();  // until Ctrl-C, or says why it ends sooner
  void StopAll();

  const LocalOptions& options_;
  bool AllAreNew() const;
  std::string JoinList() const;
  std::vector<Node> nodes_;
  sigset_t signals_{};
  bool interrupted_ = false;
};

int LocalCluster::Run() {
  sigemptyset(&signals_);
  for (int signal : {SIGINT, SIGTERM, SIGHUP}) sigaddset(&signals_, signal);
  sigprocmask(SIG_BLOCK, &signals_, nullptr);

  std::string trouble = Prepare();
  if (trouble.empty()) trouble = StartAll();
  if (trouble.empty() && !interrupted_) {
    TellWhatToType();
    trouble = Watch();
  }
  StopAll();
  if (trouble.empty()) return 0;
  Complain(trouble);
  return 1;
}

std::string LocalCluster::Prepare() {
  if (options_.nodes < 1 || options_.nodes > kLocalNodesMax) {
    return fmt::format("--nodes is {}, but must be 1 to {}", options_.nodes, kLocalNodesMax);
  }
  const int last_port = options_.port + options_.nodes - 1 + kPortsApart;
  if (options_.port < 1 || last_port > 65535) {
    return fmt::format("--port {} leaves no room for the nodes' ports, which go up to {}",
                       options_.port, last_port);
  }
  for (const int port : {options_.tls_port, options_.tls_cluster_port, options_.sentinel_port}) {
    if (port < 0 || port + options_.nodes - 1 > 65535) {
      return fmt::format("there are not enough ports above {} for {} nodes", port, options_.nodes);
    }
  }
  for (const char* own :
       {"--port", "--cluster-port", "--peer-port", "--http-port", "--dir", "--join", "--replace",
        "--logfile", "--unixsocket", "--pidfile", "--daemonize"}) {
    if (Has(options_.server_options, own)) {
      return fmt::format("{} cannot be passed to all nodes: each has its own", own);
    }
  }
  if (std::filesystem::exists(std::filesystem::path(options_.dir) / kDatabaseFile)) {
    return fmt::format("{} holds the data of one `kindred server`: choose another --dir",
                       options_.dir);
  }
  for (int i = 0; i < options_.nodes; ++i) {
    const std::string name = fmt::format("node-{}", i + 1);
    const std::filesystem::path dir = std::filesystem::path(options_.dir) / name;
    std::error_code error;
    std::filesystem::create_directories(dir, error);
    if (error) return fmt::format("{} cannot be created: {}", dir.string(), error.message());
    Node node;
    node.port = options_.port + i;
    // With a Redis's settings the data is in a folder of its own.
    node.is_new = !std::filesystem::exists(dir / kDatabaseFile) &&
                  !std::filesystem::exists(dir / "kindred" / kDatabaseFile);
    nodes_.push_back(std::move(node));
  }
  for (int i = 0; i < options_.nodes; ++i) {
    const std::string name = fmt::format("node-{}", i + 1);
    const std::filesystem::path dir = std::filesystem::path(options_.dir) / name;
    nodes_[static_cast<size_t>(i)].server =
        std::make_unique<ChildServer>(name, ServerArgs(i, dir), dir.string() + ".log");
  }
  return {};
}

bool LocalCluster::AllAreNew() const {
  return std::ranges::all_of(nodes_, [](const Node& node) { return node.is_new; });
}

// Those with data, so that new nodes found no other cluster beside theirs. If there are none all of
// them found one.
std::string LocalCluster::JoinList() const {
  const bool all_new = AllAreNew();
  std::vector<std::string> list;
  for (const Node& node : nodes_) {
    if (all_new || !node.is_new) list.push_back(fmt::format("{}:{}", kHost, node.port + 200));
  }
  return absl::StrJoin(list, ",");
}

std::vector<std::string> LocalCluster::ServerArgs(int index,
                                                  const std::filesystem::path& dir) const {
  std::vector<std::string> args = {"--port", std::to_string(options_.port + index), "--dir",
                                   dir.string()};
  const auto add_port = [&args, index](const char* option, int first) {
    if (first != 0) args.insert(args.end(), {option, std::to_string(first + index)});
  };
  add_port("--tls-port", options_.tls_port);
  add_port("--tls-cluster-port", options_.tls_cluster_port);
  add_port("--sentinel-port", options_.sentinel_port);
  args.insert(args.end(), {"--join", JoinList()});    // a member does not heed it
  args.insert(args.end(), {"--join-delay-ms", "0"});  // no member is missing from the list
  if (!Has(options_.server_options, "--threads")) {
    const int threads = std::max(1, options_.cores / options_.nodes);
    args.insert(args.end(), {"--threads", std::to_string(threads)});
  }
  const bool is_in_file = Has(options_.server_options, "--config");
  if (!is_in_file && !Has(options_.server_options, "--cache-bytes")) {
    const std::string share = fmt::format("{}%", std::max(1, kCachePercent / options_.nodes));
    args.insert(args.end(), {"--cache-bytes", share});
  }
  args.insert(args.end(), options_.server_options.begin(), options_.server_options.end());
  if (Has(options_.server_options, "--config")) {
    // What a file for one node says of the process cannot hold for all of them.
    args.insert(args.end(), {"--daemonize=no", "--logfile=", "--pidfile=", "--unixsocket="});
  }
  return args;
}

std::string LocalCluster::StartAll() {
  for (Node& node : nodes_) {
    if (std::string trouble = StartNode(node); !trouble.empty()) return trouble;
  }
  for (Node& node : nodes_) {
    if (std::string trouble = WaitUntilReady(node, nodes_.size()); !trouble.empty()) return trouble;
  }
  return {};
}

// A port that somebody else has is found before the node is started: he might answer in its place,
// and the others would join his cluster.
std::string LocalCluster::StartNode(Node& node) {
  if (interrupted_) return {};
  if (IsTaken(node.port)) {
    return fmt::format(
        "{}: port {} is taken by another process; stop it or choose another with "
        "--port",
        node.server->name(), node.port);
  }
  return node.server->Start().value_or("");
}

// Why not, if it is not to be.
std::string LocalCluster::WaitUntilReady(Node& node, size_t members) {
  const auto deadline = Clock::now() + kReadyMax;
  while (!interrupted_ && !IsReady(node, members)) {
    if (!node.server->Running()) {
      node.reported = true;
      const std::string words = node.server->LastWords();
      if (words.starts_with("kindred: ")) {
        return fmt::format("{}: {}", node.server->name(), words.substr(9));
      }
      return fmt::format("{} has ended with {}, see {}", node.server->name(), node.server->Ending(),
                         node.server->log());
    }
    if (Clock::now() > deadline) {
      return fmt::format("{} does not answer, see {}", node.server->name(), node.server->log());
    }
    Interrupted(kLookEvery);
  }
  return {};
}

// It serves, sees the members, and a key can be read through it. A node that wants a password which
// we do not have serves, at least.
bool LocalCluster::IsReady(const Node& node, size_t members) const {
  auto client = RedisClient::Connect({kHost, node.port}, kAskTimeoutMs);
  if (!client.ok()) return absl::StrContains(client.status().message(), kWrongPassword);
  const auto info = client->AskText({"INFO", "server", "kindred"});
  if (!info.ok()) return absl::StrContains(info.status().message(), kNoPassword);
  // Somebody may have come in between; then this node is about to say so and end.
  if (NumberOf(*info, "process_id") != node.server->pid()) return false;
  const auto at_least = static_cast<int64_t>(members);
  if (NumberOf(*info, "nodes") < at_least || NumberOf(*info, "nodes_alive") < at_least)
    return false;
  // Without data each soon has its part; with much of it nobody is kept waiting for that.
  const bool is_settled = NumberOf(*info, "moving") == 0 && NumberOf(*info, "filling") == 0;
  if (AllAreNew() && !is_settled) return false;
  return client->AskText({"GET", "hello"}).ok();
}

// Waits; Ctrl-C ends the wait.
bool LocalCluster::Interrupted(milliseconds wait) {
  const timespec timeout{wait.count() / 1000, wait.count() % 1000 * 1'000'000};
  if (sigtimedwait(&signals_, nullptr, &timeout) > 0) interrupted_ = true;
  return interrupted_;
}

// Of the first node that serves HTTP; empty if none says so.
std::string LocalCluster::HttpAddress() const {
  for (const Node& node : nodes_) {
    auto client = RedisClient::Connect({kHost, node.port}, kAskTimeoutMs);
    if (!client.ok()) continue;
    const auto info = client->AskText({"INFO", "kindred"});
    if (!info.ok() || NumberOf(*info, "http_port") <= 0) continue;
    return fmt::format("{}://{}:{}", NumberOf(*info, "http_tls") == 1 ? "https" : "http", kHost,
                       NumberOf(*info, "http_port"));
  }
  return {};
}

void LocalCluster::TellWhatToType() const {
  const int first = nodes_.front().port;
  Say(fmt::format("{} nodes run on {}, ports {} to {}; their logs are in {}/node-*.log.",
                  nodes_.size(), kHost, first, nodes_.back().port, options_.dir));
  Say(fmt::format("Try, in another terminal{}:",
                  IsOnPath("redis-cli") ? "" : " (redis-cli is in Debian's package redis-tools)"));
  Say(fmt::format("  redis-cli -p {} set hello world", first));
  Say(fmt::format("  redis-cli -p {} get hello", nodes_.size() > 1 ? first + 1 : first));
  if (options_.tls_port != 0) {
    Say(fmt::format("  redis-cli -p {} --tls --cacert … --cert … --key … get hello",
                    options_.tls_port));
  }
  const std::string http = HttpAddress();
  if (!http.empty()) Say(fmt::format("  curl {}/kv/hello", http));
  Say(fmt::format("  {} status {}:{}", options_.program, kHost, first));
  if (!http.empty()) Say(fmt::format("The console is at {}/", http));
  Say("Ctrl-C stops all of them; the data stays.");
}

std::string LocalCluster::Watch() {
  while (!Interrupted(kLookEvery * 4)) {
    for (Node& node : nodes_) {
      if (node.reported || node.server->Running()) continue;
      node.reported = true;
      const bool is_last = std::ranges::all_of(nodes_, &Node::reported);
      Complain(fmt::format("{} (port {}) has ended with {}, see {}{}", node.server->name(),
                           node.port, node.server->Ending(), node.server->log(),
                           is_last ? "" : "; the others keep running"));
      if (is_last) return "all nodes have ended";
    }
  }
  Say("Stopping.");
  return {};
}

void LocalCluster::StopAll() {
  for (Node& node : nodes_) {
    if (node.server != nullptr) node.server->Signal(SIGTERM);
  }
  const auto deadline = Clock::now() + kStopMax;
  for (Node& node : nodes_) {
    if (node.server == nullptr) continue;
    while (node.server->Running()) {
      if (Clock::now() > deadline) node.server->Signal(SIGKILL);
      std::this_thread::sleep_for(kLookEvery / 5);
    }
  }
}

}  // namespace

int RunLocal(const LocalOptions& options) {
  // The questions whether a node is ready log in as any client of these nodes has to.
  const auto& given = options.server_options;
  const auto password = std::find(given.begin(), given.end(), "--requirepass");
  if (password != given.end() && std::next(password) != given.end()) {
    ::setenv("REDISCLI_AUTH", std::next(password)->c_str(), 1);
  }
  return LocalCluster(options).Run();
}

}  // namespace kindred
