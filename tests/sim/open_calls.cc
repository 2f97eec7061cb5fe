#include "tests/sim/open_calls.h"

#include <utility>

#include "base/check.h"
#include "resp/errors.h"
#include "resp/failure_text.h"

namespace kindred {

TestNode::Done OpenCalls::Hear(size_t node, Then then) {
  open_[++last_call_] = node;
  return [this, call = last_call_, then = std::move(then)](const std::string& reply) {
    CHECK(open_.erase(call) == 1);
    world_.Trace("heard " + std::to_string(call) + " " + reply);
    ReplyNode parsed;
    CHECK(ParseReply(reply, &parsed).ok());
    if (reply.find("damaged") != std::string::npos) Complain("a page is lost: " + reply);
    if (!reply.starts_with('-')) return then(OpOutcome::kDone, parsed);
    // A pop has found nothing, a RENAME no key, or a copy no quiet moment.
    const bool is_idle =
        reply.starts_with("-BLOCKED") || reply.starts_with("-ERR no such key") ||
        reply.find(FailureText({FailureReason::kSourceChanging})) != std::string::npos;
    if (is_idle) return then(OpOutcome::kRefused, parsed);
    const bool is_refused = reply.find("nothing was done") != std::string::npos;
    const bool is_expected = reply.starts_with("-NOQUORUM") || (is_refused && !world_.calm());
    if (!is_expected) Complain("unexpected reply: " + reply);
    then(is_refused ? OpOutcome::kRefused : OpOutcome::kUnknown, parsed);
  };
}

void OpenCalls::OnCrash(size_t node) {
  std::erase_if(open_, [node](const auto& each) { return each.second == node; });
}

void OpenCalls::Complain(std::string what) {
  if (wrong_.empty()) wrong_ = std::move(what);
}

}  // namespace kindred
