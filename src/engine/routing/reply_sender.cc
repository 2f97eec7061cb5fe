#include "routing/reply_sender.h"

#include "message/frame_entries.h"
#include "routing/forward.h"

namespace kindred {

void ReplySender::Send(const Address& to, JobResult&& result, const Turn& turn) {
  const uint64_t after = result.after > store_.durable() ? result.after : 0;
  const uint64_t clock = result.outcome == Outcome::kNotHere ? clock_.last() : result.group_time;
  if (result.outcome != Outcome::kDone || result.reply.size() > kFramedBytesMax) {
    return turn.out->answers.push_back({to.link, after, AnswerOf(to.id, std::move(result), clock)});
  }
  auto frame = std::ranges::find_if(open_, [&](const OpenFrame& each) {
    return each.link == to.link && (each.after == 0) == (after == 0);
  });
  if (frame == open_.end()) frame = open_.insert(frame, {to.link});
  frame->after = std::max(frame->after, after);
  AppendReply(
      {to.id, result.outcome, std::move(result.reply), clock, result.lookups, result.is_recorded},
      &frame->entries);
  if (frame->entries.size() >= kFullFrameBytes) Flush(turn);
}

void ReplySender::Flush(const Turn& turn) {
  for (OpenFrame& frame : open_)
    turn.out->answers.push_back({frame.link, frame.after, ReplyFrame{std::move(frame.entries)}});
  open_.clear();
}

}  // namespace kindred
