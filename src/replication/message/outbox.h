// What the core wants to happen after an input: messages, replies, work for the disk. Whoever feeds
// the core empties it when the input has been handled. An item that names a sequence leaves when
// the store's durable sequence has reached it, so that nothing is told that a crash could still
// take back.
#ifndef KINDRED_MESSAGE_OUTBOX_H_
#define KINDRED_MESSAGE_OUTBOX_H_

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "message/channel_messages.h"
#include "message/forward_messages.h"
#include "message/message.h"
#include "message/record_messages.h"

namespace kindred {

// A node as this process numbers it; 0 is itself. Numbers are given in the order in which nodes
// become known and never change while the process lives.
using Peer = uint16_t;
inline constexpr Peer kSelf = 0;

// A link that a peer opened to us, numbered by whoever owns the sockets. An answer to a link that
// is gone is dropped.
using LinkId = uint64_t;

struct Turn;

struct Outbox {
  struct Send {  // a request on our own link to `to`
    Peer to = kSelf;
    uint32_t lane = 0;  // which loop's link: all messages about a stripe's writes take the same, so
                        // that they stay in order
    Message message;
  };
  struct Sync {          // comes back as OnSynced when `after` is durable
    uint64_t round = 0;  // or request
    uint64_t after = 0;  // sequence
  };
  struct Conclusion {  // groups that are to be concluded: of this loop's own node
    std::vector<std::shared_ptr<const Guarded>> groups;
  };
  struct Missed {  // a primary's work waits for these records: of this loop's own node
    uint32_t vnode = 0;
    uint64_t work = 0;
    std::vector<std::string> keys;
    // Not null: a worker runs this first, and it returns the keys.
    std::function<std::vector<std::string>()> task = {};
  };
  struct Doubt {  // a part waits for this decision: of this loop's own node
    std::string decision;
  };
  struct Answer {  // on the link that the request came from
    LinkId link = 0;
    uint64_t after = 0;  // sequence
    Message message;
  };
  struct Reply {  // for a request of this loop that was pending
    uint64_t request = 0;
    uint64_t after = 0;  // sequence: the client may see it when that is durable
    std::string bytes;   // RESP
    Lookups lookups = {};
    Failure failure = {};  // of which `bytes` tell
  };
  struct Handover {  // the outcome of an operation for a request of another loop
    uint32_t loop = 0;
    uint64_t request = 0;
    Outcome outcome = Outcome::kDone;
    uint64_t after = 0;
    std::string bytes;
    Lookups lookups = {};
    uint64_t group_time = 0;   // see JobResult
    bool is_recorded = false;  // see Forwarded
    Failure failure = {};
  };
  struct Post {  // runs on another loop, behind this outbox's sends for that loop's links
    uint32_t loop = 0;
    std::function<void(const Turn&)> run;
  };
  struct Load {  // a record that needs the disk: comes back as OnLoaded
    std::string key;
    bool omits_body = false;  // of a large record the header will do (store/header.h)
  };
  struct Scan {  // a page of a column: comes back as OnScanned, read when `after` is durable
    uint64_t ticket = 0;
    uint64_t after = 0;
    bool expiry = false;     // the column: expiry, with the records of its keys, or records
    std::string from = {};   // inclusive
    std::string until = {};  // exclusive; empty: to the end
    uint32_t entries_max = 0;
    uint32_t bytes_max = 1u << 20;  // it ends with the entry that passes it
    std::function<std::string(std::string_view key)> skip_to = {};  // see ScanRequest
    bool omits_records = false;                                     // of `expiry`
    bool wants_bodies = false;  // else large records come as their headers (store/header.h)
    std::function<bool(std::string_view key)> takes = {};  // see ScanRequest
    bool is_for_client = false;  // then a short page that needs no disk is read on the loop
  };

  struct Task {  // takes long: runs on a thread of its own, and comes back as OnComputed
    uint64_t request = 0;
    std::function<void()> run;
  };

  struct Delivery : Publish {
    Peer from = kSelf;  // the node that it has come from
  };

  std::vector<Delivery> publishes;   // for the clients of this node that have subscribed
  std::vector<KeysChanged> changed;  // for clients of this node that keep copies
  std::vector<Send> sends;
  std::vector<Answer> answers;
  std::vector<Reply> replies;
  std::vector<Handover> handovers;
  std::vector<Post> posts;
  std::vector<Conclusion> conclusions;
  std::vector<Doubt> doubts;
  std::vector<Missed> missed;
  std::vector<Sync> syncs;
  std::vector<Load> loads;
  std::vector<Scan> scans;
  std::vector<Task> tasks;

  bool empty() const {
    return publishes.empty() && changed.empty() && sends.empty() && answers.empty() &&
           replies.empty() && handovers.empty() && posts.empty() && conclusions.empty() &&
           doubts.empty() && missed.empty() && syncs.empty() && loads.empty() && scans.empty() &&
           tasks.empty();
  }
};

}  // namespace kindred

#endif  // KINDRED_MESSAGE_OUTBOX_H_
