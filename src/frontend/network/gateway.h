#ifndef KINDRED_NETWORK_GATEWAY_H_
#define KINDRED_NETWORK_GATEWAY_H_

// Stands between the socket and the session of a client that does not speak RESP. It turns the
// client's requests into commands, and their replies into responses. The commands therefore take
// the same path as those of any client, and their replies wait for the disk in the same way.
//
// Made on the loop that accepts, then owned by its Connection. It has no socket and no clock.

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>

namespace kindred {

class Session;

// A client that takes nothing of its response for so long is closed.
inline constexpr uint64_t kGatewayUnsentMsMax = 30000;
// Connections beyond maxclients, or beyond the port's own limit, are surplus: they may only ask for
// a health check. With so many of them, a new one displaces the oldest.
inline constexpr size_t kGatewaySurplusMax = 64;

class Gateway {
 public:
  using RunOnWorker = std::function<void(std::function<void()> task)>;

  // The input and the output of one call of Advance.
  struct Io {
    uint64_t now_ms = 0;
    bool draining = false;           // The node is shutting down.
    bool backed_up = false;          // The client has not taken all earlier output.
    bool lacks_certificate = false;  // See TlsSession.
    bool has_tls = false;            // A port with TLS also takes plain connections.
    std::string replies = {};        // In: whole replies of the session.
    std::string commands = {};       // Out: for the session.
    std::string output = {};         // Out: for the client.
  };

  virtual ~Gateway() = default;

  // Comes first. `session` outlives the gateway.
  virtual void Open(Session& session, RunOnWorker run_on_worker, uint64_t now_ms) = 0;
  // Only keeps the bytes.
  virtual void OnBytes(std::string_view bytes) = 0;
  // Called whenever something has happened, and once a second. True: it may get further if it is
  // called again.
  virtual bool Advance(Io& io) = 0;
  // A surplus connection is displaced. Returns what the client is still to be told.
  virtual std::string Displace() = 0;

  virtual bool surplus() const = 0;
  // Of requests that have arrived, wholly or in part, and are not answered.
  virtual size_t held_bytes() const = 0;
  virtual bool WantsBytes() const = 0;
  // A request is complete and has no response yet.
  virtual bool busy() const = 0;
  // The connection is to be closed when its output has been sent.
  virtual bool closed() const = 0;
};

// What a port needs to serve such clients.
struct GatewayPort {
  struct Arrival {
    bool loopback = false;  // The client is on this machine.
    bool loading = false;   // The node has no cluster yet.
    bool tls = false;
    bool surplus = false;
  };
  std::function<bool()> is_full;
  std::function<std::unique_ptr<Gateway>(Arrival arrival)> make;
};

}  // namespace kindred

#endif  // KINDRED_NETWORK_GATEWAY_H_
