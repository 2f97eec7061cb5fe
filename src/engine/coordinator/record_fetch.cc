#include "coordinator/record_fetch.h"

#include <memory>
#include <utility>

#include "coordinator/transaction_parts.h"
#include "request/internal_commands.h"
#include "request/locate.h"
#include "routing/fan_out.h"

namespace kindred {
namespace {

// What the reads of one fetch share.
class RecordReads {
 public:
  RecordReads(RecordFetch fetch, int protocol, const Topology& topology)
      : keys_(std::make_shared<Commands>()), bytes_max_(fetch.bytes_max) {
    keys_->keys.assign(std::make_move_iterator(fetch.record_keys.begin()),
                       std::make_move_iterator(fetch.record_keys.end()));
    keys_->protocol = protocol;
    // A replica that is not the primary reads one key at a time.
    split_ = TransactionParts(keys_, topology, fetch.in_site ? 1 : TransactionParts::kKeysMax);
    fetched_.records.resize(keys_->keys.size());
    open_ = split_.size();
  }

  size_t size() const { return split_.size(); }
  FetchedRecords& fetched() { return fetched_; }

  std::shared_ptr<const Commands> CommandsOf(size_t part, const Turn& turn) const {
    const std::span<const size_t> keys = split_.KeysOf(part);
    if (keys.size() > 1) return split_.HoldOf(part, {}, turn);
    return CommandOnRecord(turn.topology(), RecordRow(), keys_->keys[keys.front()]);
  }

  // False: the fetch is over.
  bool Take(size_t part, JobResult&& result) {
    const std::span<const size_t> keys = split_.KeysOf(part);
    fetched_.after = std::max(fetched_.after, result.after);
    fetched_.bytes += result.reply.size();
    const bool is_read =
        result.outcome == Outcome::kDone &&
        (keys.size() > 1 ? split_.ReadHeld(part, result.reply, fetched_.records)
                         : RecordOfReply(result.reply, &fetched_.records[keys.front()]));
    if (is_read) return --open_ > 0 && fetched_.bytes <= bytes_max_;
    fetched_.failure = std::move(result);
    fetched_.failed_keys.assign(keys.begin(), keys.end());
    return false;
  }

 private:
  const std::shared_ptr<Commands> keys_;
  const size_t bytes_max_;
  TransactionParts split_;
  size_t open_ = 0;
  FetchedRecords fetched_;
};

}  // namespace

void FetchRecords(const CoordinatorParts& parts, const Job& whole, RecordFetch fetch,
                  std::function<void(FetchedRecords&&, const Turn&)> then, const Turn& turn) {
  if (fetch.record_keys.empty()) return then({}, turn);
  FanOut::Plan plan;
  plan.keys = fetch.record_keys.size();
  plan.how.when_durable = fetch.when_durable;
  plan.each = fetch.each;
  if (fetch.in_site) plan.reader = &parts.reader;
  const auto reads =
      std::make_shared<RecordReads>(std::move(fetch), whole.commands->protocol, turn.topology());
  plan.jobs = reads->size();
  plan.commands_of = [reads](size_t part, const Turn& now) { return reads->CommandsOf(part, now); };
  plan.on_answer = [reads, then = std::move(then)](size_t part, JobResult&& result,
                                                   const Turn& later) {
    if (reads->Take(part, std::move(result))) return true;
    then(std::move(reads->fetched()), later);
    return false;
  };
  std::make_shared<FanOut>(parts.router, whole, std::move(plan))->Start(turn);
}

}  // namespace kindred
