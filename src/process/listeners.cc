#include "process/listeners.h"

#include <unistd.h>

#include <filesystem>

#include "fmt/format.h"
#include "network/acceptor.h"
#include "network/unix_socket.h"

namespace kindred {
namespace {

int Backlog(const Config& config) { return static_cast<int>(config.GetNumber("tcp-backlog")); }

}  // namespace

Listeners::~Listeners() {
  for (const ForClients& each : clients_) {
    for (int socket : each.sockets) close(socket);
  }
  for (int socket : peers_) close(socket);
  if (!unix_socket_.empty()) unlink(unix_socket_.c_str());
}

absl::Status Listeners::Open(const Config& config, bool has_secret) {
  const Ports ports = config.ports();
  struct Place {
    int port;
    const char* option;
    const char* name;
    Face face;
    bool tls;
  };
  const char* plain = config.GetBool("cluster-enabled") ? "plain port" : "port";
  for (const Place& place :
       {Place{ports.plain, "port", plain, Face::kPlain, false},
        Place{ports.cluster, "cluster-port", "cluster port", Face::kCluster, false},
        Place{ports.tls, "tls-port", "TLS port", Face::kPlain, true},
        Place{ports.tls_cluster, "tls-cluster-port", "TLS cluster port", Face::kCluster, true}}) {
    auto sockets = OpenPort(config, place.port, place.option, place.name);
    if (!sockets.ok()) return sockets.status();
    clients_.push_back({place.face, place.tls, *std::move(sockets)});
  }
  // Who knows no secret could be anybody, unless he is on this machine.
  auto peers = OpenPort(config, ports.peer, "peer-port",
                        config.GetBool("tls-cluster") ? "peer port with TLS" : "peer port",
                        /*loopback_only=*/!has_secret);
  if (!peers.ok()) return peers.status();
  peers_ = *std::move(peers);
  return OpenUnixSocket(config);
}

absl::StatusOr<std::vector<int>> Listeners::OpenPort(const Config& config, int port,
                                                     const std::string& option,
                                                     const std::string& name, bool loopback_only) {
  if (port == 0) return std::vector<int>();
  ports_ += fmt::format("{} {}, ", name, port);
  return ListenOn(config.bind(), port, option, Backlog(config), loopback_only);
}

// It has the face of `port`.
absl::Status Listeners::OpenUnixSocket(const Config& config) {
  if (config.GetText("unixsocket").empty()) return absl::OkStatus();
  const std::string path = std::filesystem::absolute(config.GetText("unixsocket")).string();
  const auto listener = ListenOnUnixSocket(path, config.GetText("unixsocketperm"), Backlog(config),
                                           config.GetText("unixsocketgroup"));
  if (!listener.ok()) return listener.status();
  unix_socket_ = path;
  const Face face = config.GetBool("cluster-enabled") ? Face::kCluster : Face::kPlain;
  clients_.push_back({face, /*tls=*/false, {*listener}});
  return absl::OkStatus();
}

void Listeners::AcceptClients(Loop& loop) {
  loop.Call([&loop, clients = std::exchange(clients_, {})] {
    for (const ForClients& each : clients) {
      loop.ListenForClients(each.sockets, each.face, each.tls);
    }
  });
}

}  // namespace kindred
