// Commands that a coordinator has taken on, and who is to hear of their end: a client, a peer, or a
// larger job of which they are a part. Whoever is given a job ends it, once, and maybe at once.
#ifndef KINDRED_NODE_JOB_H_
#define KINDRED_NODE_JOB_H_

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "command/consistency.h"
#include "node/error_reply.h"
#include "node/operation.h"
#include "node/request.h"
#include "resp/reply_parser.h"

namespace kindred {

struct JobResult {
  Outcome outcome = Outcome::kDone;
  uint64_t after = 0;  // sequence: the reply may leave when that is durable
  std::string reply = {};
  Lookups lookups = {};

  // Nothing unless it is done, and the reply a bulk string.
  std::optional<std::string> Text() const {
    ReplyNode node;
    const auto used = ParseReply(reply, &node);
    const bool is_text = used.ok() && used->has_value() && node.type == ReplyNode::Type::kBulk;
    if (outcome != Outcome::kDone || !is_text) return {};
    return std::string(node.text);
  }
};

struct Job {
  // No stripe's lock is held.
  using Then = std::function<void(JobResult&&, const Turn&)>;

  std::shared_ptr<const Commands> commands;
  Consistency consistency = {};
  uint64_t deadline_ms = 0;
  uint64_t writer = 0;  // see Forward
  Then then = {};
  std::shared_ptr<const ScriptCaller> caller = {};  // of its scripts; a part has none
  uint64_t connection = 0;                          // see Request

  // Other commands on the same terms.
  Job Part(std::shared_ptr<const Commands> its_commands, Then its_then) const {
    return {std::move(its_commands), consistency, deadline_ms, writer,
            std::move(its_then),     {},          connection};
  }
  JobResult Error(Outcome outcome, std::string_view error) const {
    return {outcome, 0, ErrorReply(error, commands->protocol)};
  }
  // How many replicas are asked for.
  int ReadNeed(const ClusterView& view) const {
    return static_cast<int>(consistency.read.Of(view.replicas()));
  }
  int WriteNeed(const ClusterView& view) const {
    return static_cast<int>(consistency.write.Of(view.replicas()));
  }
};

// The numbers by which answers find what waits for them in one loop. They rise.
class JobIds {
 public:
  explicit JobIds(uint32_t loop) : loop_(loop) {}

  uint64_t Next() { return (++last_ << 13) | loop_; }  // without Primary::kRoundBit

  // What a question is numbered with: the job below, the attempt above. "The same as you have"
  // must not be taken for an answer to what was asked with another record in hand.
  static uint64_t Question(uint64_t id, uint8_t attempt) {
    return id | (uint64_t{attempt} << kAttemptShift);
  }
  static uint64_t OfQuestion(uint64_t question) {
    return question & ((uint64_t{1} << kAttemptShift) - 1);
  }

 private:
  static constexpr int kAttemptShift = 55;

  const uint32_t loop_;
  uint64_t last_ = 0;
};

}  // namespace kindred

#endif  // KINDRED_NODE_JOB_H_
