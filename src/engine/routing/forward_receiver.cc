#include "routing/forward_receiver.h"

#include <algorithm>
#include <utility>

#include "command/table.h"
#include "loop/peer_timings.h"
#include "message/frame_entries.h"
#include "request/settings.h"
#include "resp/errors.h"
#include "routing/forward.h"
#include "routing/frame_router.h"
#include "routing/key_reader.h"
#include "routing/reply_sender.h"
#include "routing/router.h"
#include "state/dot_clock.h"
#include "state/eviction.h"
#include "state/stripes.h"

namespace kindred {
namespace {

// A node that has left answers its clients' last commands within this time, and ends.
constexpr uint64_t kLeftServedMs = 10'000;

bool IsReadOfOneKey(const Commands& commands) {
  const bool is_plain = !commands.multi && commands.watches.empty() && commands.decision.empty();
  if (!is_plain || commands.list.size() != 1 || commands.keys.size() != 1) return false;
  const RowKind kind = commands.list.front().row->kind;
  return kind == RowKind::kRead || kind == RowKind::kRecordRead;
}

}  // namespace

// The two nodes may disagree on membership. One that restarted before it had stored the topology
// that it joined is not a member yet, and has none of the keys.
void ForwardReceiver::OnForward(Peer from, LinkId link, const Forward& forward,
                                std::optional<uint64_t> relay_to, const Turn& turn) {
  deps_.frames.RunFrames(turn);
  Job::Then answer = deps_.replies.To({from, link, forward.id});
  if (!Serves(from, turn)) {
    answer({.outcome = Outcome::kNotHere, .failure = {.epoch = turn.view->dealt_epoch()}}, turn);
    return deps_.timings.Probe(from, turn);
  }
  std::optional<Job> job = JobOf(forward, deps_.commands, turn.topology(), turn.now_ms);
  // Advance the HLC past the time at which the commands were sent.
  const uint64_t sent = std::max(forward.once.sent, forward.attempt.since);
  const bool is_understood = job.has_value() &&
                             turn.view->CommonVnode(job->commands->keys).has_value() &&
                             (sent == 0 || Sabotaged(deps_.settings.rules.hear_requests) ||
                              deps_.clock.Hear(sent, turn.now_ms));
  if (!is_understood) {
    constexpr std::string_view kError =
        "ERR the forwarded command is not understood, or its time is too far ahead; nothing was "
        "done";
    return answer(JobResult::Rejected(kError), turn);
  }
  job->then = std::move(answer);
  job->sender = from;
  if (relay_to.has_value()) return Relay(*std::move(job), *relay_to, turn);
  RunForPeer(*std::move(job), turn);
}

// If the frame cannot run as a batch, each of its commands is handled separately.
void ForwardReceiver::OnForwardFrame(Peer from, LinkId link, const ForwardFrame& frame,
                                     const Turn& turn) {
  if (RoomNow(deps_.eviction, deps_.stripes) != Eviction::Room::kNone) room_wait_.Reset();
  if (Serves(from, turn) && deps_.frames.OnFrame(from, link, frame, turn)) return;
  for (const Message& each : Unframe(frame))
    OnForward(from, link, each.Get<Forward>(), std::nullopt, turn);
}

void ForwardReceiver::RunForPeer(Job job, const Turn& turn) {
  if (for_room_.empty() && !WaitsForRoom(job, turn)) return RunForward(std::move(job), turn);
  for_room_.push_back(std::move(job));
}

void ForwardReceiver::Relay(Job job, uint64_t to, const Turn& turn) {
  const std::optional<Peer> peer = turn.view->PeerNumbered(to);
  if (peer.value_or(kSelf) != kSelf) return deps_.router.RelayForPeer(std::move(job), *peer, turn);
  // Each hop shortens the deadline, so that a read cannot circulate forever.
  job.deadline_ms -= deps_.settings.request_timeout_ms / 10;
  const bool may_read =
      peer.has_value() && IsReadOfOneKey(*job.commands) && job.deadline_ms > turn.now_ms;
  if (!may_read) return job.then({Outcome::kNotHere}, turn);
  if (job.consistency.write.IsLocalQuorum()) {
    job.consistency.read = job.consistency.write;
    job.is_plain = true;
  }
  deps_.reader.Read(std::move(job), turn);
}

bool ForwardReceiver::WaitsForRoom(const Job& job, const Turn& turn) {
  if (!job.commands->AddsData() && !job.commands->HasScripts()) return false;
  if (RoomNow(deps_.eviction, deps_.stripes) == Eviction::Room::kNone) {
    return room_wait_.Waits(deps_.eviction, deps_.stripes, /*is_alone=*/false, turn.now_ms);
  }
  room_wait_.Reset();
  return false;
}

void ForwardReceiver::RunForward(Job job, const Turn& turn) {
  if (room_wait_.has_refused() && job.commands->AddsData()) {
    return job.then(JobResult::Rejected(kOutOfMemory), turn);
  }
  deps_.router.RunForPeer(std::move(job), turn);
}

bool ForwardReceiver::Serves(Peer peer, const Turn& turn) const {
  // A node that has just started may have a wrong clock, and would take keys for expired.
  if (!deps_.clock.knows_time() && !Sabotaged(deps_.settings.rules.share_time)) return false;
  if (turn.view->IsMember(peer)) return true;
  const auto found = leaving_ms_.find(peer);
  return found != leaving_ms_.end() && turn.now_ms < found->second + kLeftServedMs;
}

void ForwardReceiver::OnTick(const Turn& turn) {
  for (; !for_room_.empty() && !WaitsForRoom(for_room_.front(), turn); for_room_.pop_front()) {
    RunForward(std::move(for_room_.front()), turn);
  }
  if (turn.view->topology().is_moving()) {
    const auto& nodes = turn.view->topology().nodes();
    for (size_t i = 0; i < nodes.size(); ++i) {
      if (nodes[i].is_leaving) leaving_ms_[turn.view->PeerOfNode(i)] = turn.now_ms;
    }
  }
}

}  // namespace kindred
