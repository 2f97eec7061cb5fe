#include "routing/read_frames.h"

#include <algorithm>
#include <utility>

#include "base/bytes.h"
#include "command/run_command.h"
#include "message/frame_entries.h"
#include "request/locate.h"
#include "routing/own_copy.h"

namespace kindred {

// One that has a frame already, as that saves two messages; else the one that KeyReader would ask.
// Leaves the record key in key_.
std::optional<Peer> ReadFrames::ReplicaFor(const Request& request, const Turn& turn) {
  const ClusterView& view = *turn.view;
  const CommandRow& row = *request.row;
  if (!reader_.AsksOne(turn) || view.has_sites() || view.has_left() || !view.cuts().empty() ||
      view.topology().is_moving())
    return {};
  if (!deps_.own_copy.MayBeLeased(row, *request.consistency, turn) ||
      (row.flags & kFlagNoTouch) != 0 || row.db_of_key != nullptr || ReadsPartOfString(row) ||
      !IsSmallCommand(request.args))
    return {};
  const uint32_t vnode =
      LocateKey(view.topology(), request.args[KeysOf(row, request.args).first], request.db, &key_);
  if (view.IsReplica(vnode)) return {};
  const auto has_frame = [this](Peer peer) {
    return std::ranges::count(open_, peer, &Frame::primary) != 0;
  };
  Peer best = kSelf;
  uint32_t serving = 0;
  for (Peer peer : view.AskedFor(vnode)) {
    if (!view.alive(peer) || !view.link_up(peer) || !view.ReplicasOf(vnode).Votes(peer)) continue;
    if (serving++ == 0 || (!has_frame(best) && has_frame(peer))) best = peer;
  }
  return serving > view.replicas() / 2 ? std::optional(best) : std::nullopt;
}

bool ReadFrames::TryAdd(const Request& request, uint64_t id, const Turn& turn) {
  const std::optional<Peer> replica = ReplicaFor(request, turn);
  if (!replica.has_value()) return false;
  auto last = std::ranges::find(open_, *replica, &Frame::primary);
  if (last == open_.end() || (*last)->is_full() || (*last)->deadline_ms != request.deadline_ms ||
      (*last)->level != request.consistency->read || (*last)->view.get() != turn.view) {
    std::shared_ptr<const ClusterView> view = deps_.cluster.view();
    if (view.get() != turn.view) return false;  // another loop has just replaced it
    last = open_.insert(open_.begin(), std::make_unique<Frame>());
    (*last)->primary = *replica;
    (*last)->deadline_ms = request.deadline_ms;
    (*last)->level = request.consistency->read;
    (*last)->view = std::move(view);
    constexpr size_t kUsualReads = 16, kUsualReadBytes = 48;
    (*last)->entries.reserve(kUsualReads);
    (*last)->bytes.reserve(kUsualReads * kUsualReadBytes);
    (*last)->keys.reserve(kUsualReads * kUsualReadBytes);
  }
  (*last)->Add(request, id, nullptr);
  ByteWriter(&(*last)->keys).Bytes(key_);
  ++reads_;
  ++client_requests_;
  return true;
}

void ReadFrames::EndTurn(const Turn& turn) {
  for (; !open_.empty(); open_.pop_back()) {
    Frame& frame = *open_.back();
    frame.id = deps_.ids.Next(frame.entries.size());
    frame.sent_ms = turn.now_ms;
    if (turn.view->link_up(frame.primary)) {
      turn.out->sends.push_back({frame.primary, turn.loop,
                                 AskFrame{KeyReader::FirstQuestion(frame.id),
                                          frame.view->dealt_epoch(), std::move(frame.keys)}});
    }
    sent_.try_emplace(sent_.end(), frame.id, std::move(open_.back()));
  }
}

ReadFrames::Frame* ReadFrames::FindWaiting(uint64_t question, Peer from, size_t* index) {
  const auto next = sent_.upper_bound(JobIds::OfQuestion(question));
  if (next == sent_.begin()) return nullptr;
  Frame& frame = *std::prev(next)->second;
  *index = EntryIndex(KeyReader::FirstQuestion(frame.id), question);
  const bool waits = frame.primary == from && *index < frame.entries.size() &&
                     frame.entries[*index].row != nullptr;
  return waits ? &frame : nullptr;
}

void ReadFrames::OnTellFrame(Peer from, const TellFrame& told, const Turn& turn) {
  Tell::Item item;
  for (ByteReader in(told.entries); const auto entry = ReadTell(in, &item);) {
    deps_.flushes.Learn(item.db, item.flushed, turn);
    size_t index = 0;
    Frame* const frame = FindWaiting(EntryId(told.id, *entry), from, &index);
    if (frame == nullptr || !TryAnswer(*frame, index, item, turn))
      OnTell(from, TellOfEntry(told, *entry, item), turn);
  }
}

bool ReadFrames::TryAnswer(Frame& frame, size_t index, const Tell::Item& item, const Turn& turn) {
  const Request request = frame.RequestAt(index, &views_);
  // The record may have versions that a flush has killed, if the replica has not heard of that.
  if (item.flushed < deps_.flushes.flushed(request.db) ||
      !deps_.clock.HearRecord(item.record, turn.now_ms))
    return false;
  std::optional<JobResult> result = deps_.own_copy.AnswerWithoutPages(request, item.record, turn);
  if (!result.has_value()) return false;
  deps_.timings.NoteLatency(frame.primary, turn.now_ms - frame.sent_ms);
  reader_.NoteLeasedAnswer(turn);
  ReplyToClient(frame.entries[index].request, *std::move(result), turn);
  Remove(frame, index);
  return true;
}

void ReadFrames::OnTell(Peer from, Tell&& tell, const Turn& turn) {
  size_t index = 0;
  if (Frame* frame = FindWaiting(tell.id, from, &index)) HandToReader(*frame, index, turn);
  reader_.OnTell(from, std::move(tell), turn);
}

void ReadFrames::ReplyToClient(uint64_t request, JobResult&& result, const Turn& turn) {
  --client_requests_;
  turn.out->replies.push_back(
      {request, result.after, std::move(result.reply), result.lookups, result.failure});
}

void ReadFrames::Remove(Frame& frame, size_t index) {
  frame.entries[index].row = nullptr;
  --reads_;
  if (++frame.ended == frame.entries.size()) sent_.erase(uint64_t{frame.id});
}

void ReadFrames::HandToReader(Frame& frame, size_t index, const Turn& turn) {
  const auto reply = [this, request = frame.entries[index].request](JobResult&& result,
                                                                    const Turn& then) {
    ReplyToClient(request, std::move(result), then);
  };
  Job job = Job::Plain(frame.RequestAt(index, &views_), frame.view->topology(), reply);
  job.consistency.read = frame.level;
  const ReplicaSet& replicas = frame.view->ReplicasOf(job.commands->vnode);
  reader_.Adopt(std::move(job), EntryId(frame.id, index), replicas, frame.primary, frame.sent_ms,
                turn);
  Remove(frame, index);
}

void ReadFrames::DissolveIf(absl::FunctionRef<bool(const Frame&)> is_due, const Turn& turn) {
  std::vector<std::pair<Frame*, size_t>> leaving;
  for (const auto& [id, frame] : sent_) {
    if (!is_due(*frame)) continue;
    for (size_t i = 0; i < frame->entries.size(); ++i) {
      if (frame->entries[i].row != nullptr) leaving.emplace_back(frame.get(), i);
    }
  }
  for (const auto& [frame, index] : leaving) HandToReader(*frame, index, turn);
}

void ReadFrames::OnLinkDown(Peer peer, const Turn& turn) {
  EndTurn(turn);  // an open frame may be for that peer
  DissolveIf([peer](const Frame& frame) { return frame.primary == peer; }, turn);
  reader_.OnLinkDown(peer, turn);
}

void ReadFrames::OnTick(const Turn& turn) {
  const auto is_due = [&](const Frame& frame) {
    const uint64_t hedge_at_ms = frame.sent_ms + deps_.timings.HedgeMs(frame.primary, *turn.view);
    return frame.view.get() != turn.view || turn.now_ms >= std::min(hedge_at_ms, frame.deadline_ms);
  };
  DissolveIf(is_due, turn);
  reader_.OnTick(turn);
}

}  // namespace kindred
