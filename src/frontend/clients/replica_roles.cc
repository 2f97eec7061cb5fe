#include "clients/replica_roles.h"

#include <utility>

#include "command/handler_tools.h"

namespace kindred {
namespace {

// Far more than follows INFO in a handshake.
constexpr size_t kHandshakeBytesMax = 1024;

// The library ends its handshake with the first of these that is not disabled.
bool EndsHandshake(std::string_view command) {
  return SameWord(command, "echo") || SameWord(command, "ping") || SameWord(command, "time");
}

// The first command in `input` that tells whether there is a tie-breaker; empty if none has come.
std::string_view DecidingCommand(std::string_view input) {
  input = input.substr(0, kHandshakeBytesMax);
  for (size_t end = input.find("\r\n"); end != std::string_view::npos; end = input.find("\r\n")) {
    const std::string_view line = input.substr(0, end);
    if (SameWord(line, "get") || EndsHandshake(line)) return line;
    input.remove_prefix(end + 2);
  }
  return {};
}

}  // namespace

void ReplicaRoles::Add(Client* client, std::string channel) {
  std::lock_guard lock(mutex_);
  tracked_[client].channel = std::move(channel);
}

void ReplicaRoles::Remove(Client* client) {
  std::lock_guard lock(mutex_);
  tracked_.erase(client);
}

ReplicaRoles::Handshake ReplicaRoles::OnHandshake(Client* client, std::string_view command,
                                                  std::string_view behind, uint64_t now_ms) {
  std::lock_guard lock(mutex_);
  Tracked& tracked = tracked_.at(client);
  const bool is_info = SameWord(command, "info");
  if (is_info) command = DecidingCommand(behind);
  tracked.has_tie_breaker = SameWord(command, "get");
  if (is_for_all_ || tracked.has_tie_breaker || EndsHandshake(command)) return Handshake::kIsOver;
  if (!is_info || !SeesRolesLocked(tracked)) return Handshake::kGoesOn;
  if (!tracked.waits_since_ms.has_value()) tracked.waits_since_ms = now_ms;
  return now_ms < *tracked.waits_since_ms + kHandshakeMs ? Handshake::kWaits : Handshake::kGoesOn;
}

bool ReplicaRoles::SeesRolesLocked(Tracked& tracked) const {
  if (is_for_all_) return true;
  if (tracked.has_tie_breaker) return false;
  if (!tracked.has_sentinel) {
    tracked.has_sentinel =
        directory_.ClientsOf(ChannelKind::kShard, tracked.channel, [](Peer) { return true; }) > 0;
  }
  return tracked.has_sentinel;
}

ShownRole ReplicaRoles::ShownTo(Client* client, bool is_remembered) {
  if (client->face != Face::kPlain) return {};
  std::lock_guard lock(mutex_);
  const auto found = tracked_.find(client);
  if (found == tracked_.end()) return is_for_all_ ? role_ : ShownRole();
  ShownRole shown = SeesRolesLocked(found->second) ? role_ : ShownRole();
  if (is_remembered) found->second.was_told_replica = shown.is_replica();
  return shown;
}

void ReplicaRoles::Update(std::optional<ShownRole> role, uint64_t now_ms) {
  std::lock_guard lock(mutex_);
  if (role.has_value()) {
    if (!role->is_replica()) master_until_ms_ = now_ms + kOverlapMs;
    if (!role->is_replica() || now_ms >= master_until_ms_) role_ = *std::move(role);
  }
  CorrectClientsLocked(now_ms);
}

void ReplicaRoles::CorrectClientsLocked(uint64_t now_ms) {
  bool is_any_outdated = false;
  for (auto& [client, tracked] : tracked_) {
    if (!tracked.was_told_replica.has_value()) continue;
    if (*tracked.was_told_replica == (SeesRolesLocked(tracked) && role_.is_replica())) {
      tracked.outdated_since_ms.reset();
      continue;
    }
    if (!tracked.outdated_since_ms.has_value()) tracked.outdated_since_ms = now_ms;
    if (now_ms < *tracked.outdated_since_ms + kOutdatedMs) {
      is_any_outdated = true;
    } else {
      client->kill = true;
      if (client->wake) client->wake();
    }
  }
  // It is repeated, because the library ignores it during another reconfiguration.
  if (is_any_outdated) {
    subscribers_.Deliver({.channel = "__Booksleeve_MasterChanged", .message = "*"},
                         /*bytes_max=*/0);
  }
}

}  // namespace kindred
