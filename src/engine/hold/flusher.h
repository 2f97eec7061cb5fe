// FLUSHDB and FLUSHALL, for the whole cluster. A flush raises the *watermark* of databases, which
// deletes all versions up to that timestamp (docs/internals/holds.md).
//
//   1. Suspend. Nodes stop using and giving read leases. Clients go on meanwhile.
//   2. Hold. A barrier stops commands and writes on these databases. Each node tells its clock.
//   3. Commit. The barrier's commit record gets the watermark, which is above all these clocks.
//   4. Install. Each node stores the watermark, which ends its hold.
//
// If clients watch absent keys, step 2 also finds out since when no replica has missed a write.
//
// Owned by its loop's Node.
#ifndef KINDRED_HOLD_FLUSHER_H_
#define KINDRED_HOLD_FLUSHER_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>

#include "hold/barrier.h"
#include "hold/holder.h"
#include "request/request.h"
#include "state/disk_health.h"
#include "state/event_feed.h"

namespace kindred {

class Flusher {
 public:
  // All of them outlive it.
  Flusher(Holder& holder, const DiskHealth& disk, EventFeed& events, JobIds& ids)
      : holder_(holder), deps_(holder.deps()), disk_(disk), events_(events), ids_(ids) {}

  static bool Runs(const CommandRow& row) {
    return row.name == "flushdb" || row.name == "flushall";
  }
  bool idle() const { return runs_.empty(); }

  // It runs to its end, also if its client goes.
  Submitted Submit(const Request& request, const Turn& turn);
  void OnFlush(LinkId link, const Flush& flush, const Turn& turn);

 private:
  struct Run {
    uint64_t id = 0;
    int protocol = 2;
    Barrier::Terms terms;
    std::shared_ptr<Barrier> barrier = {};
    uint64_t leases_end_us = 0;  // of all that were granted before the last answer to step 1
    uint64_t watermark = 0;      // not 0: it has been installed, or is being
  };

  uint64_t DeadlineOf(const Run& run, const Turn& turn) const;
  void Suspend(Run& run, const Turn& turn);
  void OutwaitLeases(Run& run, const Turn& turn);
  void Hold(Run& run, const Turn& turn);
  void Commit(Run& run, const Turn& turn);
  void Install(Run& run, uint64_t watermark, const Turn& turn);
  void OnInstalled(Run& run, const Tally<Flushed>& tally, const Turn& turn);
  void Retry(Run& run, const Turn& turn);
  void Fail(Run& run, size_t answers, const Turn& turn);
  void End(Run& run, JobResult&& result, const Turn& turn);
  FlushWatermarks::FlushedUpTo InstallHere(const Flush& flush, const Turn& turn);

  Holder& holder_;
  const Holder::Deps& deps_;
  const DiskHealth& disk_;
  EventFeed& events_;
  JobIds& ids_;
  std::map<uint64_t, Run> runs_;  // by the id of their request
};

}  // namespace kindred

#endif  // KINDRED_HOLD_FLUSHER_H_
