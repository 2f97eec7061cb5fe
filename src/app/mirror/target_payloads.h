// Payloads for RESTORE, where the target does not take that of DUMP. rdb/object_parser.h and
// rdb/stream_parser.h have the formats. Pure functions.
#ifndef KINDRED_MIRROR_TARGET_PAYLOADS_H_
#define KINDRED_MIRROR_TARGET_PAYLOADS_H_

#include <string>
#include <string_view>

#include "absl/status/statusor.h"
#include "follow/pipeline.h"

namespace kindred {

// Takes the payload of a hash whose fields expire. The result has the times in Valkey's encoding,
// or lacks them.
absl::StatusOr<std::string> RecodeExpiringHash(std::string_view payload, bool for_valkey);

// A stream without entries, with the groups in a reply to XINFO STREAM FULL. Only RESTORE can set a
// consumer's time, or make a deleted entry pending.
std::string StreamGroupsPayload(const redisReply& info);
// Whether that leaves out idempotent producers, or marks of XNACK.
bool HasStreamState(const redisReply& info);

}  // namespace kindred

#endif  // KINDRED_MIRROR_TARGET_PAYLOADS_H_
