// `kindred leave`, `weight`, `zone`, `replicas` and `rebalance`: has a cluster deal its data to its
// nodes anew, and waits until that has moved; or tells what would move. Also `kindred give-up`
// and `kindred finalize`.
#ifndef KINDRED_TOOLS_CHANGE_H_
#define KINDRED_TOOLS_CHANGE_H_

#include <string>
#include <vector>

#include "tools/redis_client.h"

namespace kindred {

// `words`: as KINDRED takes them. Returns the exit code.
int RunChange(const std::string& address, const std::vector<std::string>& words, bool only_plans,
              const ConnectionOptions& connection);

int RunFinalize(const std::string& address, const ConnectionOptions& connection);

// Asks again for a while if another change is under way. An error reply is an error, in one
// sentence.
absl::StatusOr<RedisClient::Reply> AskForChange(RedisClient& client,
                                                const std::vector<std::string>& command);

// The sentence for an error reply to a KINDRED command.
std::string RefusalText(const RedisClient& client, const redisReply& reply);

}  // namespace kindred

#endif  // KINDRED_TOOLS_CHANGE_H_
