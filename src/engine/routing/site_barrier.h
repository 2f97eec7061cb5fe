// Holds back the reply to an atomic batch at LOCAL_QUORUM until a majority of this site shows it.
//
// A replica keeps a group hidden until its primary, which may be in another site, says that it is
// committed. Local reads and writes ignore hidden groups, or they would wait for that site. So the
// writer waits instead: its coordinator polls the site's replicas about one key of each group.
//
// The write is committed whatever happens here. So the reply also leaves at the deadline, and when
// too few replicas are alive.
//
// Part of a loop's Router.
#ifndef KINDRED_ROUTING_SITE_BARRIER_H_
#define KINDRED_ROUTING_SITE_BARRIER_H_

#include <cstdint>
#include <functional>
#include <memory>
#include <span>
#include <string>

#include "loop/job_ids.h"
#include "loop/record_loader.h"
#include "request/turn.h"
#include "routing/job_table.h"
#include "state/stripes.h"

namespace kindred {

class SiteBarrier {
 public:
  struct Group {
    std::string key;    // any of its record keys
    uint64_t time = 0;  // of its first dot
  };
  // The reply may leave when the sequence `after` is durable. No stripe's lock is held.
  using Then = std::function<void(uint64_t after, const Turn&)>;

  // All of them outlive it.
  SiteBarrier(Stripes& stripes, RecordLoader& loader, JobIds& ids);
  ~SiteBarrier();

  // `then` may be called at once.
  void Await(std::span<const Group> groups, uint64_t deadline_ms, Then then, const Turn& turn);

  // False: it answers another part's question.
  bool OnTell(Peer from, const Tell& tell, const Turn& turn);
  void OnTick(const Turn& turn);

 private:
  struct Waiter;
  struct Poll;

  void AskSite(Poll& poll, const Turn& turn);
  void AskSelf(Poll& poll, const Ask& ask);
  void EndIfOver(Poll& poll, const Turn& turn);

  Stripes& stripes_;
  RecordLoader& loader_;
  JobTable<Poll> polls_;
};

}  // namespace kindred

#endif  // KINDRED_ROUTING_SITE_BARRIER_H_
