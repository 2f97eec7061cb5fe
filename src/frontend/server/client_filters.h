// The filters of CLIENT KILL and CLIENT LIST, those of Valkey 9 among them. Any thread.
#ifndef KINDRED_SERVER_CLIENT_FILTERS_H_
#define KINDRED_SERVER_CLIENT_FILTERS_H_

#include <cstdint>
#include <optional>
#include <set>
#include <string>

#include "absl/status/statusor.h"
#include "clients/clients.h"

namespace kindred {

class Server;

struct ParsedClientFilter {
  ClientFilter filter;
  std::set<uint64_t> ids;              // of the filter ID
  std::optional<std::string> address;  // of ADDR
  bool has_user_or_name = false;

  // It means particular clients, wherever they are connected.
  bool NamesClients() const { return !ids.empty() || address.has_value() || has_user_or_name; }
};

// `words` are the filters with their values. `me` is the caller's id, or 0 if it is another node's
// client. `skips_me` is the default of SKIPME. The message of an error is the reply.
absl::StatusOr<ParsedClientFilter> ParseClientFilter(Server& server, Args words, uint64_t me,
                                                     bool skips_me, uint64_t now_ms);

// Whether the filter names clients that other nodes may have. Only ids do on the cluster port.
bool NamesRemoteClients(const ParsedClientFilter& parsed, Server& server, Face face);

}  // namespace kindred

#endif  // KINDRED_SERVER_CLIENT_FILTERS_H_
