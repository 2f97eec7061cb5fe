// How a session has its reads tracked, and plans what follows a command (session/follow_up.h).
#include <memory>
#include <utility>
#include <vector>

#include "base/hash.h"
#include "channels/writer_tag.h"
#include "script/eval_commands.h"
#include "session/follow_up.h"
#include "session/server.h"
#include "session/session.h"
#include "session/transaction.h"

namespace kindred {

bool Session::SetTracking(TrackingOptions options) {
  if (!options.on) {
    server_.tracking().End(&client_);
    tracks_minority_ = false;
  } else if (!server_.tracking().Begin(&client_, options, writer())) {
    return false;
  }
  tracking_ = std::move(options);
  NoteReadLevel(consistency_.read);
  return true;
}

// The replicas hear of it ahead of the read, which takes the same links.
void Session::NoteReadLevel(const Level& read) {
  if (!tracking_.on || tracks_minority_ || !MayBeStale(read)) return;
  tracks_minority_ = true;
  server_.tracking().NoteMinorityReads(client_);
  node_.announcer().Tell(&node_.outbox());
}

// Known in the whole cluster.
uint64_t Session::writer() const {
  return ClientTag(Hash64(std::to_string(client_.id), server_.shared().clock().actor()));
}

void Session::RememberReads(const CommandRow& row, Args args) {
  // Earlier writes of this turn must not invalidate what is read now.
  server_.TellChanged(&node_.outbox().changed);
  const KeyRange range = KeysOf(row, args);
  if ((row.flags & kFlagReadonly) == 0 || FindsKeysToRead(row) || range.count == 0) return;
  std::vector<std::string_view> keys;
  keys.reserve(range.count);
  for (size_t i = 0; i < range.count; ++i) keys.push_back(args[range.At(i)]);
  server_.tracking().Remember(client_, keys);
}

std::unique_ptr<FollowUp> Session::PlanFollowUp(const CommandRow& row, Args args) {
  const bool remembers = tracks_reads() && FindsKeysToRead(row);
  const std::string_view user = row.kind == RowKind::kScript ? ScriptUser() : std::string_view();
  if (!remembers && user.empty() && !server_.monitors().any() && !server_.waiters().any())
    return nullptr;
  if (remembers) server_.TellChanged(&node_.outbox().changed);
  FollowUp follow_up(server_, row, args, db_, remembers, last_waiter_, user);
  return follow_up.empty() ? nullptr : std::make_unique<FollowUp>(std::move(follow_up));
}

// Either all commands get one or none does, as a compound request asks all of its scripts for the
// same trace.
void Session::PlanFollowUpsOfExec() {
  const auto begins_tracking = [this](const Transaction::Queued& queued) {
    const std::string_view name = queued.called->name;
    return name == "client|tracking" || (name == "client|caching" && tracking_.opt_in);
  };
  const auto may_be_denied = [this](const Transaction::Queued& queued) {
    return IsClientScript(*queued.called) && !ScriptUser().empty();
  };
  NoteReadLevel(consistency_.read);
  const bool tracks = tracks_reads();
  if (!tracks && !server_.monitors().any() && !server_.waiters().any() &&
      std::ranges::none_of(transaction_->queue, begins_tracking) &&
      std::ranges::none_of(transaction_->queue, may_be_denied)) {
    return;
  }
  bool has_begun = false;
  for (Transaction::Queued& queued : transaction_->queue) {
    if (queued.denied) continue;
    const CommandRow& row = *queued.called;
    has_begun = has_begun || begins_tracking(queued);
    if (tracks) RememberReads(row, queued.args.args());
    queued.follow_up = std::make_unique<FollowUp>(server_, row, queued.args.args(), queued.db,
                                                  tracks ? FindsKeysToRead(row) : has_begun,
                                                  last_waiter_, ScriptUser());
    transaction_->traced |= queued.follow_up->traced();
  }
}

}  // namespace kindred
