// Takes one step of a transaction to the primaries of some keys, in one part for each
// (request/part.h), and gathers the votes. A primary with very many of the keys gets several parts,
// a few at a time, so that it goes on serving others. Locks are asked for a primary at a time, in
// the order of the members.
//
// A share travels by itself if it is large, if its replicas may be too few, or if its part has not
// run it. The router then retries it, or tells why it has failed. A share that may have been
// prepared is never sent again.
//
// Kept alive by the jobs that are under way; of one loop.
#ifndef KINDRED_ROUTING_PART_SENDER_H_
#define KINDRED_ROUTING_PART_SENDER_H_

#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "request/part.h"
#include "request/time_limit.h"
#include "routing/router.h"

namespace kindred {

class KeyReader;

// Keys are named by their places in Plan::all.
struct Votes {
  std::vector<std::pair<size_t, Record>> records;
  std::vector<SiteGroup> prepared;  // at LOCAL_QUORUM
  uint64_t after = 0;               // see JobResult
  size_t bytes = 0;                 // of the answers
  size_t yes_keys = 0;              // of the shares that have voted yes
  // With one of the following, not all shares may have been sent.
  std::vector<size_t> conflicts;
  std::optional<JobResult> failure;
  std::vector<size_t> failed_keys;
};

class PartSender : public std::enable_shared_from_this<PartSender> {
 public:
  struct Plan {
    Part::Step step = Part::Step::kRead;
    std::shared_ptr<const Commands> all = {};  // has the record keys
    std::vector<size_t> keys = {};             // which of them
    // With kPrepare it may be empty if there is one share, which is then written for good.
    std::string decision = {};
    std::function<void(size_t key, Share::Key*)> describe = {};  // kPrepare needs it
    bool when_durable = false;                                   // see RouteOptions
    KeyReader* reader = nullptr;  // if set, it reads each key in place of the primaries
    std::optional<RequestCost> each =
        {};                       // if set, each job has the time for it from when it is sent
    size_t bytes_max = SIZE_MAX;  // it ends when the answers have more
    uint64_t ticket = 0;          // see Part
  };
  using Then = std::function<void(Votes&&, const Turn&)>;

  // The jobs run on the terms of `whole`.
  PartSender(Router& router, const Rules& rules, const Job& whole, Plan plan, Then then);

  // Calls `then` once, maybe at once.
  void Start(const Turn& turn);

 private:
  using Keys = std::span<const size_t>;  // of a share; in plan_.keys
  struct Lane {
    std::deque<Keys> waiting;
    size_t sent_keys = 0;  // without an answer
  };
  // The lane of shares that travel by themselves. The others are those of the members.
  static constexpr size_t kAlone = 0;

  size_t LaneOf(uint32_t vnode, const ClusterView& view) const;
  Share ShareOf(Keys keys) const;
  void SendMore(const Turn& turn);
  void SendAlone(Lane& lane, const Turn& turn);
  void SendPart(Lane& lane, const Turn& turn);
  void Send(std::shared_ptr<const Commands> commands, Lane& lane, std::vector<Keys> shares,
            const Turn& turn);
  void OnAnswer(std::span<const Keys> shares, bool is_part, JobResult&& result);
  void Count(Keys keys, Vote&& vote, const JobResult& result);

  Router& router_;
  const Rules& rules_;
  const Job terms_;
  Plan plan_;
  Then then_;  // empty: it has ended
  std::map<size_t, Lane> lanes_;
  size_t open_ = 0;          // jobs
  bool is_sending_ = false;  // a job may end at once
  Votes votes_;
};

}  // namespace kindred

#endif  // KINDRED_ROUTING_PART_SENDER_H_
