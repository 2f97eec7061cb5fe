#ifndef KINDRED_SESSION_NODE_REPORT_H_
#define KINDRED_SESSION_NODE_REPORT_H_

// What a node reports of itself: to its own clients, and to the node that gathers the answer of
// KINDRED REPORT (Server::Report).
//
// Any thread.

#include <cstddef>

#include "clients/health.h"
#include "resp/reply_writer.h"

namespace kindred {

class CommandLog;
class Server;

// Waits neither for a stripe nor for the disk.
HealthFacts HealthFactsOf(Server& server, bool is_loading);

// The replies of SLOWLOG GET and KINDRED HOT.
void WriteCommandLog(const CommandLog& log, size_t count, ReplyWriter& reply);
void WriteHotKeys(Server& server, size_t count, ReplyWriter& reply);

}  // namespace kindred

#endif  // KINDRED_SESSION_NODE_REPORT_H_
