// How a session finds out whether its client comes through Sentinel (clients/replica_roles.h).
#include "base/hash.h"
#include "clients/replica_roles.h"
#include "fmt/format.h"
#include "session/server.h"
#include "session/session.h"

namespace kindred {
namespace {

// A client may reach the Sentinel port as localhost by IPv6, and be sent to 127.0.0.1.
std::string ChannelOfHost(std::string_view address) {
  std::string_view host = address.substr(0, address.rfind(':'));
  if (host == "[::1]") host = "127.0.0.1";
  return fmt::format("__sentinel__:{:016x}", Hash64(host, 0));
}

}  // namespace

void Session::JoinRoles() {
  if (face() == Face::kCluster || in_transaction() || !roles_channel_.empty()) return;
  if (server_.replica_roles().is_off() || !server_.replica_roles().needs_updates()) return;
  roles_channel_ = ChannelOfHost(client_.address);
  if (face() == Face::kSentinel) {
    node_.announcer().Add(ChannelKind::kShard, roles_channel_);
    HoldReplyUntilHeard();
  } else {
    server_.replica_roles().Add(&client_, roles_channel_);
    is_in_handshake_ = true;
  }
}

void Session::LeaveRoles() {
  if (roles_channel_.empty()) return;
  if (face() == Face::kSentinel) {
    node_.announcer().Remove(ChannelKind::kShard, roles_channel_);
    node_.announcer().Tell(&node_.outbox());
  } else {
    server_.replica_roles().Remove(&client_);
  }
}

bool Session::AwaitsHandshake(Args args, std::string_view behind, uint64_t now_ms) {
  if (args.empty()) return false;
  const auto state = server_.replica_roles().OnHandshake(&client_, args[0], behind, now_ms);
  is_in_handshake_ = state != ReplicaRoles::Handshake::kIsOver;
  awaits_handshake_ = state == ReplicaRoles::Handshake::kWaits;
  return awaits_handshake_;
}

}  // namespace kindred
