#ifndef KINDRED_PROCESS_LISTENERS_H_
#define KINDRED_PROCESS_LISTENERS_H_

// The ports of a node and its Unix socket. They are taken before anything is changed, as another
// process may have them, and handed to the loop that accepts when somebody may come in.
//
// The main thread.

#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "config/config.h"
#include "network/loop.h"

namespace kindred {

class Listeners {
 public:
  Listeners() = default;
  // Closes what was not handed over, and removes the Unix socket's file.
  ~Listeners();
  Listeners(const Listeners&) = delete;
  Listeners& operator=(const Listeners&) = delete;

  // Takes all that the configuration names. `has_secret`: nodes on other machines may come in. An
  // error is one sentence for the user. A default HTTP port that cannot be had is no error.
  absl::Status Open(const Config& config, bool has_secret);
  // Why there is no HTTP port although the configuration has one; empty otherwise.
  const std::string& http_trouble() const { return http_trouble_; }
  // Before AcceptClients.
  void SetHttpPort(GatewayPort port) { http_.port = std::move(port); }

  // The caller owns them.
  std::vector<int> TakePeers() { return std::exchange(peers_, {}); }
  // From now on the loop accepts clients. Does nothing if it does so already.
  void AcceptClients(Loop& loop);

  // Each port with its name and a comma, for the log.
  const std::string& ports() const { return ports_; }
  // Its path; empty: there is none.
  const std::string& unix_socket() const { return unix_socket_; }

 private:
  struct ForClients {
    Face face;
    bool tls;
    std::vector<int> sockets;
  };

  struct ForHttp {
    GatewayPort port;
    bool tls = false;
    std::vector<int> sockets;
  };

  absl::StatusOr<std::vector<int>> OpenPort(const Config& config, int port,
                                            const std::string& option, const std::string& name,
                                            bool loopback_only = false);
  absl::Status OpenHttpPort(const Config& config);
  absl::Status OpenUnixSocket(const Config& config);

  std::vector<ForClients> clients_;
  ForHttp http_;
  std::string http_trouble_;
  std::vector<int> peers_;
  std::string ports_;
  std::string unix_socket_;
};

}  // namespace kindred

#endif  // KINDRED_PROCESS_LISTENERS_H_
