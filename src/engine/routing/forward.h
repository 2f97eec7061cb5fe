// A job as the message that takes it to another node, and back. Pure functions.
#ifndef KINDRED_ROUTING_FORWARD_H_
#define KINDRED_ROUTING_FORWARD_H_

#include <cstdint>
#include <optional>

#include "command/table.h"
#include "message/forward_messages.h"
#include "request/job.h"

namespace kindred {

Forward ForwardOf(const Job& job, const Turn& turn);

// Nothing: there is something in it that this node cannot run.
std::optional<Job> JobOf(const Forward& forward, const CommandTable& table,
                         const Topology& topology, uint64_t now_ms);

// The answer to the Forward `id`.
Message AnswerOf(uint64_t id, JobResult&& result, uint64_t clock);

// The write is done, and its reply has the form that the row gives.
bool IsPlainReply(const CommandRow& row, const Forwarded& answer);
// FailureReason::kBadAnswer unless the answer has the form that the job's commands give. Those that
// take the result rely on that.
JobResult ResultOf(const Job& job, Forwarded&& answer, const Failure& failure);

}  // namespace kindred

#endif  // KINDRED_ROUTING_FORWARD_H_
