// What a handler is told of the node that it runs on.
//
// Any thread; it has no state of its own.
#ifndef KINDRED_STATE_CALL_MAKER_H_
#define KINDRED_STATE_CALL_MAKER_H_

#include <cstdint>
#include <functional>
#include <string_view>

#include "base/upgrade.h"
#include "command/row.h"
#include "request/settings.h"
#include "request/turn.h"
#include "state/cluster_time.h"
#include "state/node_pages.h"
#include "state/room.h"

namespace kindred {

class CallMaker {
 public:
  // All of them outlive it.
  CallMaker(const Settings& settings, const ClusterTime& time, Eviction& eviction, Stripes& stripes,
            DotClock& clock, const FlushWatermarks& flushes)
      : settings_(settings),
        time_(time),
        eviction_(eviction),
        stripes_(stripes),
        pages_{settings, clock, flushes} {}

  const NodePages::Deps& pages() const { return pages_; }

  Call Make(uint8_t db, Lookups* lookups, const Turn& turn) const {
    Call call;
    call.now_ms = turn.expiry_ms();
    call.clock_ms = turn.time_ms;
    call.db = db;
    call.value_bytes_max = settings_.value_bytes_max;
    call.topology = &turn.topology();
    call.lookups = lookups;
    call.keys_tokens = turn.view->data_format() >= kFormatOfKeyedTokens;
    call.hands_over_pages = turn.view->data_format() >= kFormatOfOwnerPages;
    call.count_use = &count_use_;
    call.flushed = &flushed_;
    call.epoch_ms = time_.set_back_ms();
    call.made_pages_max = settings_.unstaged_pages_max;
    call.pruned_pages_max = settings_.pruned_pages_max;
    call.is_full = eviction_.room() == Eviction::Room::kNone &&
                   RoomNow(eviction_, stripes_) == Eviction::Room::kNone;
    return call;
  }

 private:
  const Settings& settings_;
  const ClusterTime& time_;
  Eviction& eviction_;
  Stripes& stripes_;
  const NodePages::Deps pages_;
  const std::function<void(std::string_view, uint8_t)> count_use_ =
      [&uses = eviction_.uses()](std::string_view key, uint8_t db) {
        const uint32_t hash = KeyUses::HashOf(key, db);
        uses.Count({&hash, 1});
      };
  const std::function<uint64_t(uint8_t)> flushed_ = [&flushes = pages_.flushes](uint8_t db) {
    return flushes.flushed(db);
  };
};

}  // namespace kindred

#endif  // KINDRED_STATE_CALL_MAKER_H_
