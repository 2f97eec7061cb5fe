// The messages by which a coordinator has the primary of some keys run commands (routing/router.h).
// Plain values; message/message.h has the conventions.
#ifndef KINDRED_MESSAGE_FORWARD_MESSAGES_H_
#define KINDRED_MESSAGE_FORWARD_MESSAGES_H_

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "base/failure.h"
#include "causal/record.h"
#include "message/message.h"
#include "message/record_messages.h"
#include "message/retry_messages.h"
#include "value/lookups.h"

namespace kindred {

// A command is run only if no other node has written its keys since it was sent (routing/router.h).
struct Once {
  uint64_t sent = 0;    // a time of the coordinator's clock from before it was sent; 0: to one only
  bool unused = false;  // only keeps its byte in the message
};

// Commands on keys of one slot, for their primary, which runs them atomically.
struct Forward {
  struct Command {
    uint8_t db = 0;
    std::vector<std::string> args;
  };
  // A key that a client watches: nothing is done if it has been written since.
  struct Watch {
    std::string key;
    Context seen;
    bool existed = false;
  };
  uint64_t id = 0;
  uint64_t deadline_in_ms = 0;  // from its arrival
  Once once;
  uint8_t protocol = 2;     // RESP version of the reply's bytes
  bool multi = false;       // the reply is an array of the commands' replies
  bool confirm = false;     // a read that must first commit the newest version (write-back)
  std::string write_level;  // Level::ToString
  bool strict = false;      // no sloppy quorum
  std::optional<Context> context;
  std::vector<Command> commands;
  std::vector<Watch> watches;
  uint64_t writer = 0;         // a client that does not want to hear of its own changes; 0: another
  std::string decision = {};   // see Guarded
  Attempt attempt = {};        // extension
  bool is_segment = false;     // extension: see Commands
  uint32_t reply_kib_max = 0;  // likewise; 0: no limit
};
enum class Outcome : uint8_t {
  kDone = 0,     // `reply` is the answer
  kRefused = 1,  // nothing was done
  kUnknown = 2,  // it may still take effect
  // Not run here, because another node may have run it, or this node is no replica of the key.
  kNotHere = 3,
  kWants = 4,  // not run: a script lacks inputs (`reply`: MissingInputs::Encode)
};
// The answer to a Forward.
struct Forwarded {
  uint64_t id = 0;
  Outcome outcome = Outcome::kDone;
  std::string reply;  // RESP bytes
  // kNotHere: the sender's HLC; it may run a request that is sent after that.
  // kDone: JobResult::group_time.
  uint64_t clock = 0;
  Lookups lookups = {};      // of the command
  bool is_recorded = false;  // extension: every other attempt gets the same answer
};
// Replaces Forwarded if the outcome is kRefused, kUnknown or kNotHere. It has a reply only for
// FailureReason::kRejected.
struct ForwardFailed {
  Forwarded answer;
  Failure failure;
};

// To be passed on to the node `to`, to which the sender's link is broken. So is the answer, back.
// A read whose `to` is the receiver itself is run by that node as if a client had sent it: at
// LOCAL_QUORUM if that is its `write_level`, else at QUORUM.
template <typename Inner>
struct Relayed {
  uint64_t to = 0;  // NumberOfNode
  Inner message;
};

KINDRED_MESSAGE_TYPE(Forward, 8);
KINDRED_MESSAGE_TYPE(Forwarded, 9);
KINDRED_MESSAGE_TYPE(Relayed<Forward>, 59);
KINDRED_MESSAGE_TYPE(Relayed<Verdict>, 60);
KINDRED_MESSAGE_TYPE(ForwardFailed, 85);

}  // namespace kindred

#endif  // KINDRED_MESSAGE_FORWARD_MESSAGES_H_
