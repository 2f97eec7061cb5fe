// The filters of CLIENT KILL and CLIENT LIST, those of Valkey 9 among them. A pure function.
#ifndef KINDRED_SERVER_CLIENT_FILTERS_H_
#define KINDRED_SERVER_CLIENT_FILTERS_H_

#include <optional>

#include "clients/clients.h"
#include "resp/reply_writer.h"

namespace kindred {

class Session;

// `words` are the filters with their values. `skips_me` is the default of SKIPME. Nothing: they are
// malformed, and an error is written.
std::optional<ClientFilter> ParseClientFilter(Session& session, Args words, bool skips_me,
                                              uint64_t now_ms, ReplyWriter& reply);

}  // namespace kindred

#endif  // KINDRED_SERVER_CLIENT_FILTERS_H_
