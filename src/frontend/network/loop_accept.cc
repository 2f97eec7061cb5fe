// How connections come to a loop: clients and peers that are accepted, and the way into a cluster.
#include <unistd.h>

#include <utility>

#include "clients/session_errors.h"
#include "fmt/format.h"
#include "network/loop.h"
#include "session/server.h"
#include "system/log.h"

namespace kindred {
namespace {

// The log is told again of a link that is refused for the same reason.
constexpr uint64_t kRefusalTellMs = 60000;
constexpr size_t kRefusalsToldMax = 100;  // different ones in that time
constexpr uint64_t kTlsTroubleTellMs = 1000;
constexpr uint64_t kHttpTellMs = 60000;
// A member that comes back finds the others where they were, most often.
constexpr uint64_t kMembersFirstMs = 1000;

}  // namespace

void Loop::AddClient(ClientEvent event) {
  const uint64_t id = ++last_connection_;
  std::unique_ptr<TlsSession> tls;
  if (event.tls) tls = event.gateway != nullptr ? deps_.tls.ForGateway() : deps_.tls.ForClient();
  auto connection = std::make_unique<Connection>(*this, id, event.face, std::move(event.gateway),
                                                 event.is_internal);
  if (!connection->Open(event.socket, std::move(tls))) return;
  if (draining_ || has_left_) Touch(*connection);
  connections_.emplace(id, std::move(connection));
}

// They stay on the loop that accepts, which can so close one before it takes the next.
void Loop::AddSurplusClient(ClientEvent event) {
  std::erase_if(surplus_, [this](uint64_t id) { return !connections_.contains(id); });
  if (surplus_.size() >= kGatewaySurplusMax) {
    connections_.at(surplus_.front())->Displace();
    RemoveClient(surplus_.front());
  }
  AddClient(std::move(event));
  surplus_.push_back(last_connection_);
}

void Loop::RemoveClient(uint64_t id) {
  const auto found = connections_.find(id);
  if (found == connections_.end()) return;
  if (found->second->requests > 0) has_orphaned_requests_ = true;
  SetTimer(*found->second, Session::kNoTick);
  connections_.erase(found);
}

void Loop::ListenForClients(const std::vector<int>& listeners, Face face, bool tls) {
  for (int listener : listeners) {
    client_acceptors_.push_back(std::make_unique<Acceptor>(
        &uv_, listener, [this, face, tls](int socket, const sockaddr_storage& from) {
          if (is_loading_) {
            Search now = search();
            if (now.state != Seeker::State::kSeeking) now.trouble.clear();  // it waits no longer
            return TurnAway(socket, tls, fmt::format("-{}\r\n", HasNoCluster(now.trouble)));
          }
          if (auto why = deps_.server.Admit(IsLoopback(reinterpret_cast<const sockaddr*>(&from)))) {
            deps_.server.statistics().OfLoop(index_).Add(Counter::kRejected);
            return TurnAway(socket, tls, fmt::format("-{}\r\n", *why));
          }
          DealClient({socket, face, tls});
        }));
  }
}

// The gateway refuses request by request, so that health checks pass while the node is loading,
// in protected mode, or at maxclients.
void Loop::ListenForGateway(const std::vector<int>& listeners, const GatewayPort& port, bool tls) {
  for (int listener : listeners) {
    client_acceptors_.push_back(std::make_unique<Acceptor>(
        &uv_, listener, [this, port, tls](int socket, const sockaddr_storage& from) {
          const bool loopback = IsLoopback(reinterpret_cast<const sockaddr*>(&from));
          const bool surplus = port.is_full() || !server().clients().Enter(server().maxclients());
          ClientEvent event{socket, Face::kPlain, tls,
                            port.make({loopback, is_loading_, tls, surplus})};
          if (surplus) return AddSurplusClient(std::move(event));
          DealClient(std::move(event));
        }));
  }
}

void Loop::DealClient(ClientEvent event) {
  next_client_loop_ = (next_client_loop_ + 1) % loops_;
  (*all_)[next_client_loop_]->inbox_.Post(std::move(event));
}

void Loop::TurnAway(int socket, bool tls, std::string error) {
  DropOldArrivals();
  if (!tls || turned_away_.size() >= kTurnedAwayMax) {
    // Before the handshake of TLS there is no way to say it.
    if (!tls) static_cast<void>(!write(socket, error.data(), error.size()));
    close(socket);
    return;
  }
  auto client = std::make_unique<TurnedAway>(&uv_, read_buffer_);
  if (client->Open(socket, deps_.tls.ForClient(), std::move(error))) {
    turned_away_.push_back(std::move(client));
  }
}

void Loop::ListenForPeers(const std::vector<int>& listeners, bool loopback_only) {
  for (int listener : listeners) {
    peer_acceptors_.push_back(std::make_unique<Acceptor>(
        &uv_, listener, [this, loopback_only](int socket, const sockaddr_storage& from) {
          if (!loopback_only || IsLoopback(reinterpret_cast<const sockaddr*>(&from)))
            return AddIncomingLink(socket);
          Log(LogLevel::kWarning,
              "a peer at {} was closed: without a cluster-secret-file only peers on this machine "
              "are accepted",
              AddressName(from));
          close(socket);
        }));
  }
}

void Loop::AddIncomingLink(int socket) {
  DropOldArrivals();
  if (incoming_.size() >= kIncomingLinksMax) {
    close(socket);
    return;
  }
  auto link = std::make_unique<IncomingLink>(&uv_, read_buffer_, deps_.handshake, deps_.peer_trust,
                                             deps_.peer_tls, [this](PeerEvent event) {
                                               const uint32_t loop = event.peer.lane % loops_;
                                               (*all_)[loop]->inbox_.Post(std::move(event));
                                             });
  if (link->Open(socket)) incoming_.push_back(std::move(link));
}

void Loop::DropOldArrivals() {
  std::erase_if(turned_away_, [this](const std::unique_ptr<TurnedAway>& client) {
    return client->over(uv_now(&uv_));
  });
  std::erase_if(incoming_, [this](const std::unique_ptr<IncomingLink>& link) {
    if (!link->over(uv_now(&uv_))) return false;
    if (!link->why().empty()) TellRefusal(*link);
    const bool seeks = seeds_ != nullptr && node_.seeker().state() == Seeker::State::kSeeking;
    if (const NodeInfo* caller = link->caller();
        caller != nullptr && seeks && seeds_->OnCalled(*caller))
      node_.seeker().OnCalled(caller->id, now_ms());
    return true;
  });
}

// Whoever is refused dials again and again: the same is said once in a while.
void Loop::TellRefusal(const IncomingLink& link) {
  std::erase_if(told_refusals_, [this](const auto& each) { return now_ms() >= each.second; });
  if (told_refusals_.size() == kRefusalsToldMax) return;
  if (!told_refusals_.emplace(link.why(), now_ms() + kRefusalTellMs).second) return;
  Log(LogLevel::kWarning, "a link from {} was refused: {}", link.name(), link.why());
}

void Loop::TellTlsTrouble(const std::string& address, const std::string& why) {
  if (now_ms() < tls_trouble_ms_ + kTlsTroubleTellMs) {
    ++tls_troubles_untold_;
    return;
  }
  const uint64_t untold = std::exchange(tls_troubles_untold_, 0);
  const std::string others = untold == 0 ? "" : fmt::format("; {} more since the last", untold);
  tls_trouble_ms_ = now_ms();
  Log(LogLevel::kNotice, "TLS with {} has failed: {}{}", address, why, others);
}

void Loop::TellHttp(const std::string& address) {
  if (now_ms() < http_told_ms_ + kHttpTellMs) return;
  http_told_ms_ = now_ms();
  Log(LogLevel::kWarning,
      "possible SECURITY ATTACK: {} has sent POST or Host:, so a web page may be sending commands "
      "through a browser; the connection was closed",
      address);
}

void Loop::BeginSearch(Seeds::Settings settings, bool seeks) {
  node_.seeker().Begin(seeks, settings.listen_ms);
  if (settings.join.empty()) return;
  seeds_ = std::make_unique<Seeds>(
      &uv_, std::move(settings),
      [this](const std::string& host, uint16_t port) { return links_.DialSeed(host, port); });
  search_from_ms_ = uv_now(&uv_) + (seeks ? 0 : kMembersFirstMs);
  std::lock_guard lock(search_mutex_);
  search_.state = node_.seeker().state();
}

bool Loop::OnSeedDown(const DialedLink::Target& target, const std::string& why, bool refused) {
  if (!target.node_id.empty() || seeds_ == nullptr) return false;
  seeds_->OnDown(target.host, target.port, why, refused);
  return true;
}

void Loop::TickSearch() {
  Seeker& seeker = node_.seeker();
  if (uv_now(&uv_) >= search_from_ms_) seeds_->OnTick(uv_now(&uv_));
  seeker.SetList(seeds_->list());
  Search now{seeker.state(), seeker.trouble(), seeds_->Report(), seeds_->nodes(),
             seeker.may_be_member()};
  if (now.state == Seeker::State::kSeeking) {
    if (seeds_->refused()) {
      now.state = Seeker::State::kRefused;
      now.trouble = now.report;
    }
  } else if (links_.is_linked_to_all()) {
    seeds_.reset();
  }
  std::lock_guard lock(search_mutex_);
  search_ = std::move(now);
}

Loop::Search Loop::search() const {
  std::lock_guard lock(search_mutex_);
  return search_;
}

}  // namespace kindred
