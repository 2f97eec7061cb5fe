#ifndef KINDRED_SERVER_JOINING_H_
#define KINDRED_SERVER_JOINING_H_

// KINDRED JOIN, KINDRED REPLACE and CLUSTER MEET: this node, which runs alone and is empty, is to
// join a cluster. What can be seen here is refused here; for the rest the process sees to it, and
// `join_trouble` in INFO tells when nothing has come of it (config/host.h).
//
// On the client's loop.

#include <string>

#include "resp/reply_writer.h"

namespace kindred {

class Session;

// `member`: as the option join has it; `gone`: as the option replace. Writes the reply: OK also if
// that has been done before.
void JoinCluster(Session& session, const std::string& member, const std::string& gone,
                 ReplyWriter& reply);

}  // namespace kindred

#endif  // KINDRED_SERVER_JOINING_H_
