#include "routing/frame_router.h"

#include "base/check.h"
#include "loop/key_prefetcher.h"
#include "request/internal_commands.h"
#include "request/locate.h"
#include "routing/forward.h"
#include "state/room.h"

namespace kindred {

// --- the way out

CommandFrame* FrameRouter::FrameFor(const Request& request, const Turn& turn) {
  const std::optional<std::string_view> key = KeyOfFramed(*request.row, request.args, request.db);
  if (!key.has_value()) return nullptr;
  const std::optional<Peer> primary = deps_.router.DirectPrimaryOf(
      request, turn.topology().VnodeOf(turn.topology().SlotOf(*key)), turn);
  if (!primary.has_value()) return nullptr;
  ++commands_;
  auto last = std::ranges::find(open_, *primary, &CommandFrame::primary);
  if (last == open_.end() || (*last)->is_full() || (*last)->deadline_ms != request.deadline_ms) {
    last = open_.insert(open_.begin(), std::make_unique<CommandFrame>());
    (*last)->primary = *primary;
    (*last)->deadline_ms = request.deadline_ms;
    (*last)->view = deps_.cluster.view();
  }
  return last->get();
}

bool FrameRouter::TryAdd(const Request& request, uint64_t id, const Turn& turn) {
  CommandFrame* const frame = FrameFor(request, turn);
  if (frame == nullptr) return false;
  frame->Add(request, id, nullptr);
  ++client_requests_;
  return true;
}

void FrameRouter::Send(const Request& request, Job::Then then, const Turn& turn) {
  if (CommandFrame* frame = FrameFor(request, turn)) return frame->Add(request, 0, std::move(then));
  deps_.router.Send(Job::Plain(request, turn.topology(), std::move(then)), {}, turn);
}

bool FrameRouter::OnFrame(Peer from, LinkId link, const ForwardFrame& frame, const Turn& turn) {
  auto commands = std::make_unique<CommandFrame>();
  commands->first = frame.first;
  commands->deadline_ms = turn.now_ms + frame.deadline_in_ms;
  commands->sender = {from, link, frame.id};
  commands->bytes = frame.entries;
  if (!commands->Parse(deps_.commands, &views_)) return false;
  // What this node names from now on is later than when the commands were sent.
  const uint64_t last = frame.first.time + commands->entries.size() - 1;
  if (frame.first.time == 0 || last < frame.first.time) return false;
  if (!Sabotaged(deps_.settings.rules.hear_requests) && !deps_.clock.Hear(last, turn.now_ms))
    return false;
  commands_ += commands->entries.size();
  to_run_.push_back(&Keep(std::move(commands)));
  return true;
}

CommandFrame& FrameRouter::Keep(std::unique_ptr<CommandFrame> frame) {
  CHECK(!frame->entries.empty());
  const uint64_t id = frame->id = deps_.ids.Next(frame->entries.size());
  return *frames_.try_emplace(frames_.end(), id, std::move(frame))->second;
}

void FrameRouter::EndTurn(const Turn& turn) {
  while (!open_.empty()) {
    std::unique_ptr<CommandFrame> oldest = std::move(open_.back());
    open_.pop_back();
    Close(std::move(oldest), turn);
  }
  RunFrames(turn);
}

void FrameRouter::Close(std::unique_ptr<CommandFrame> open, const Turn& turn) {
  CommandFrame& frame = Keep(std::move(open));
  const size_t count = frame.entries.size();
  // They may have another primary by now, or need more time.
  if (frame.view->version() != turn.view->version() || frame.deadline_ms <= turn.now_ms) {
    for (size_t i = 0; i < count; ++i)
      deps_.router.Send(TakeJob({&frame, i}, turn.topology()), {}, turn);
    return;
  }
  frame.first = {deps_.clock.actor(), deps_.clock.Name(turn.now_ms, count)};
  frame.sent_ms = turn.now_ms;
  if (frame.primary == kSelf) return to_run_.push_back(&frame);
  turn.out->sends.push_back(
      {frame.primary, turn.loop,
       ForwardFrame{frame.id, frame.first, frame.deadline_ms - turn.now_ms, frame.bytes}});
}

// --- at the primary

void FrameRouter::RunFrames(const Turn& turn) {
  if (to_run_.empty()) return;
  located_.clear();
  keys_.clear();
  for (CommandFrame* frame : to_run_) {
    for (size_t i = 0; i < frame->entries.size(); ++i) {
      const Request request = frame->RequestAt(i, &views_);
      const std::string_view key = request.args[KeysOf(*request.row, request.args).first];
      const uint32_t vnode = LocateKey(turn.topology(), key, request.db, &key_);
      located_.push_back({deps_.stripes.IndexOf(vnode),
                          static_cast<uint32_t>(located_.size()),
                          vnode,
                          static_cast<uint32_t>(key_.size()),
                          keys_.size(),
                          {frame, i}});
      keys_ += key_;
    }
  }
  to_run_.clear();
  std::vector<const Located*> leaving;
  const auto key_of = [this](const Located& command) { return KeyOf(command); };
  const auto fetch = [this](uint32_t vnode) {
    deps_.primaries.OfVnode(vnode).fast_path().FetchForWrite(vnode);
  };
  const auto run = [&](Stripe& stripe, std::span<const Located> commands) {
    for (const Located& command : commands) {
      // A hot key is not looked up again for each of its commands.
      const bool follows = !leaving.empty() && KeyOf(*leaving.back()) == KeyOf(command);
      if (follows || !TryRun(stripe, command, turn)) leaving.push_back(&command);
    }
    stripe.CommitLogged();
  };
  VisitByStripe(located_, deps_.stripes, *turn.view, key_of, fetch, run);
  for (const Located* command : leaving) RunAsJob(command->place, 0, turn);
}

bool FrameRouter::TryRun(Stripe& stripe, const Located& command, const Turn& turn) {
  SLOW_CHECK(stripe.mutex().IsHeld());
  const auto& [frame, index] = command.place;
  // The session has looked for room on the client's node only.
  if (frame->sender.peer != kSelf &&
      RoomNow(deps_.eviction, deps_.stripes) == Eviction::Room::kNone)
    return false;
  const std::string_view key = KeyOf(command);
  const Request request = frame->RequestAt(index, &views_);
  const auto replaces = [&](const Record*) { return ReplacesUnseen(*request.row, request.args); };
  CachedRecord* const entry = deps_.loader.IsLoading(key) ? nullptr : stripe.Find(key, replaces);
  if (entry == nullptr) {
    deps_.loader.Load(stripe, std::string(key), /*omits_body=*/replaces(nullptr));
    return false;
  }
  const FastPath::Origin origin{EntryId(frame->id, index), frame->sender.peer,
                                AttemptOf(frame->first, index)};
  const auto is_leased = [&] {
    stripe.CommitLogged();  // as the wish for a lease may log a grant
    return deps_.own_copy.IsLeased(stripe, *entry, command.vnode, turn) ||
           Sabotaged(deps_.settings.rules.unchanged_under_lease);
  };
  return deps_.primaries[command.stripe].fast_path().TryWrite(request, origin, *entry,
                                                              command.vnode, is_leased, turn);
}

// --- the way back

FrameRouter::Place FrameRouter::Find(uint64_t id) {
  const auto next = frames_.upper_bound(id);
  if (next == frames_.begin()) return {};
  CommandFrame& frame = *std::prev(next)->second;
  const uint64_t index = EntryIndex(frame.id, id);
  return index < frame.entries.size() && frame.entries[index].row != nullptr ? Place{&frame, index}
                                                                             : Place();
}

void FrameRouter::OnHandover(Outbox::Handover&& handover, const Turn& turn) {
  if (const Place place = Find(handover.request); place.frame != nullptr) {
    if (handover.outcome == Outcome::kNotHere) return RunAsJob(place, handover.after, turn);
    if (handover.outcome == Outcome::kDone || place.frame->sender.peer != kSelf)
      return End(place, JobResult::Of(std::move(handover)), turn);
    HandToRouter(place);
  }
  deps_.router.OnHandover(std::move(handover), turn);
}

void FrameRouter::OnForwarded(Forwarded&& answer, const Failure& failure, const Turn& turn) {
  if (const Place place = Find(answer.id);
      place.frame != nullptr && place.frame->primary != kSelf) {
    if (!failure && IsPlainReply(*place.frame->entries[place.index].row, answer))
      return End(place, {.reply = std::move(answer.reply), .lookups = answer.lookups}, turn);
    HandToRouter(place);
  }
  deps_.router.OnForwarded(std::move(answer), failure, turn);
}

void FrameRouter::End(Place place, JobResult&& result, const Turn& turn) {
  CommandFrame::Entry& entry = place.frame->entries[place.index];
  if (place.frame->sender.peer != kSelf) {
    deps_.replies.Send(place.frame->SenderOf(place.index), std::move(result), turn);
  } else if (entry.request != 0) {
    ReplyToClient(entry.request, std::move(result), turn);
  } else {
    std::exchange(entry.then, nullptr)(std::move(result), turn);
  }
  Remove(place);
}

void FrameRouter::ReplyToClient(uint64_t request, JobResult&& result, const Turn& turn) {
  CHECK(client_requests_ > 0);
  --client_requests_;
  turn.out->replies.push_back(
      {request, result.after, std::move(result.reply), result.lookups, result.failure});
}

void FrameRouter::Remove(Place place) {
  CHECK(place.frame->entries[place.index].row != nullptr);
  CHECK(commands_ > 0);
  place.frame->entries[place.index].row = nullptr;
  --commands_;
  if (++place.frame->ended == place.frame->entries.size()) frames_.erase(uint64_t{place.frame->id});
}

// --- leaving a frame

Job FrameRouter::TakeJob(Place place, const Topology& topology) {
  CommandFrame::Entry& entry = place.frame->entries[place.index];
  Job job =
      Job::Plain(place.frame->RequestAt(place.index, &views_), topology, std::move(entry.then));
  job.sender = place.frame->sender.peer;
  if (place.frame->first.time != 0) job.attempt = AttemptOf(place.frame->first, place.index);
  job.once.sent = job.attempt.since;
  if (job.sender != kSelf) job.then = deps_.replies.To(place.frame->SenderOf(place.index));
  if (entry.request != 0) {
    job.then = [this, request = entry.request](JobResult&& result, const Turn& turn) {
      ReplyToClient(request, std::move(result), turn);
    };
  }
  Remove(place);
  return job;
}

// Its key is located as it was for the first attempt, so a retry notices if it has another slot
// now.
uint64_t FrameRouter::HandToRouter(Place place, uint64_t undone) {
  CHECK(place.frame->sender.peer == kSelf);
  const CommandFrame& frame = *place.frame;
  const uint64_t id = EntryId(frame.id, place.index), sent_ms = frame.sent_ms;
  const Peer primary = frame.primary;
  Job job = TakeJob(place, frame.view->topology());
  job.undone = undone;
  if (Sabotaged(deps_.settings.rules.keep_request_id)) ++job.attempt.request.actor;
  deps_.router.Adopt(std::move(job), id, primary, sent_ms);
  return id;
}

void FrameRouter::RunAsJob(Place place, uint64_t undone, const Turn& turn) {
  if (place.frame->sender.peer == kSelf)
    return deps_.router.RunAdopted(HandToRouter(place, undone), turn);
  Job job = TakeJob(place, turn.topology());
  job.undone = undone;
  undone == 0 ? run_for_peer_(std::move(job), turn) : deps_.router.RunForPeer(std::move(job), turn);
}

// A frame that runs here needs no timer, as its primaries keep the deadline.
void FrameRouter::DissolveIf(absl::FunctionRef<bool(const CommandFrame&)> is_due) {
  std::vector<Place> leaving;
  for (const auto& [id, frame] : frames_) {
    if (frame->primary == kSelf || !is_due(*frame)) continue;
    for (size_t i = 0; i < frame->entries.size(); ++i) {
      if (frame->entries[i].row != nullptr) leaving.push_back({frame.get(), i});
    }
  }
  for (const Place place : leaving) HandToRouter(place);
}

void FrameRouter::OnLinkDown(Peer peer, const Turn& turn) {
  DissolveIf([peer](const CommandFrame& frame) { return frame.primary == peer; });
  deps_.router.OnLinkDown(peer, turn);
}

void FrameRouter::OnTick(const Turn& turn) {
  DissolveIf([&](const CommandFrame& frame) {
    return frame.deadline_ms <= turn.now_ms ||
           deps_.router.HasFallenSilent(frame.primary, frame.sent_ms, /*may_retry=*/true, turn);
  });
  deps_.router.OnTick(turn);
}

}  // namespace kindred
