#include "hold/held_requests.h"

#include <algorithm>
#include <utility>

namespace kindred {

void HeldRequests::Add(const Request& request, uint64_t now_ms) {
  connections_.insert(request.connection);
  Held& held = held_[request.id];
  held.since_ms = now_ms;
  Request& copy = held.request = request;
  if (request.consistency != nullptr) held.consistency = *request.consistency;
  copy.consistency = &held.consistency;
  copy.args = held.args.emplace_back(request.args).args();
  copy.user = held.names.emplace_back(request.user);
  for (Request::Command& each : copy.commands) each.args = held.args.emplace_back(each.args).args();
  for (Request::Watch& each : copy.watches) each.key = held.names.emplace_back(each.key);
}

void HeldRequests::Abandon(uint64_t id) {
  if (const auto found = held_.find(id); found != held_.end()) found->second.is_abandoned = true;
}

void HeldRequests::DropConnection(uint64_t connection) {
  if (connections_.erase(connection) == 0) return;
  std::erase_if(held_,
                [=](const auto& each) { return each.second.request.connection == connection; });
}

void HeldRequests::Release(uint64_t now_ms,
                           absl::FunctionRef<void(Request request, bool is_abandoned)> submit) {
  connections_.clear();
  for (auto& [id, held] : std::exchange(held_, {})) {
    held.request.deadline_ms += now_ms - std::min(now_ms, held.since_ms);
    submit(std::move(held.request), held.is_abandoned);
  }
}

}  // namespace kindred
