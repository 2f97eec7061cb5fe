// How a session finds out whether its client comes through Sentinel (clients/replica_roles.h).
#include "clients/replica_roles.h"
#include "session/server.h"
#include "session/session.h"

namespace kindred {

void Session::JoinRoles() {
  if (face() == Face::kCluster || in_transaction() || !roles_channel_.empty()) return;
  roles_channel_ = server_.replica_roles().ChannelOf(server_.clients().WordsOf(client_));
  if (roles_channel_.empty()) return;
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
