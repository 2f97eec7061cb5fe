#include "node/held_requests.h"

#include <algorithm>
#include <utility>

namespace kindred {
namespace {

uint16_t DbsOfRequest(const Request& request, const DatabaseMap& databases) {
  if (request.row != nullptr) return BitOfDb(databases.Stored(request.db));
  uint16_t dbs = 0;
  for (const Request::Command& each : request.commands) dbs |= BitOfDb(databases.Stored(each.db));
  for (const Request::Watch& each : request.watches) dbs |= BitOfDb(databases.Stored(each.db));
  return dbs;
}

}  // namespace

bool HeldRequests::TryAdd(const Request& request, const DatabaseMap& databases, uint64_t now_ms) {
  const uint16_t named = DbsOfRequest(request, {});
  const uint16_t awaited = DbsOfRequest(request, databases) & HeldDbs();
  if (awaited == 0 && (named & named_dbs_) == 0) return false;
  named_dbs_ |= named;
  awaited_dbs_ |= awaited;

  Held& held = held_[request.id];
  held.since_ms = now_ms;
  Request& copy = held.request = request;
  if (request.consistency != nullptr) held.consistency = *request.consistency;
  copy.consistency = &held.consistency;
  copy.args = held.args.emplace_back(request.args).args();
  copy.user = held.names.emplace_back(request.user);
  for (Request::Command& each : copy.commands) each.args = held.args.emplace_back(each.args).args();
  for (Request::Watch& each : copy.watches) each.key = held.names.emplace_back(each.key);
  return true;
}

void HeldRequests::Abandon(uint64_t id) {
  if (const auto found = held_.find(id); found != held_.end()) found->second.is_abandoned = true;
}

void HeldRequests::Release(uint64_t now_ms,
                           absl::FunctionRef<void(Request request, bool is_abandoned)> submit) {
  named_dbs_ = awaited_dbs_ = 0;
  for (auto& [id, held] : std::exchange(held_, {})) {
    held.request.deadline_ms += now_ms - std::min(now_ms, held.since_ms);
    submit(std::move(held.request), held.is_abandoned);
  }
}

}  // namespace kindred
