#include "pipeline/pipeline.h"

#include <algorithm>

#include "base/check.h"
#include "request/error_reply.h"
#include "resp/errors.h"
#include "resp/failure_text.h"
#include "resp/reply_parser.h"
#include "script/script_trace.h"

namespace kindred {
namespace {

// A read of damaged data waits for the disk until its deadline.
constexpr std::string_view kDiskHint =
    "; this node's disk has failed or its data is damaged, and `kindred status` says what to do";

}  // namespace

Pipeline::Pipeline(Node& node, Owner& owner)
    : node_(node), owner_(owner), scheduler_(node.shared().settings().rules) {}

void Pipeline::AddStarted(uint64_t request, Footprint command) {
  scheduler_.AddStarted(request, std::move(command));
  sent_[request].ids = {request};
}

void Pipeline::AddUnsynced(Footprint command, uint64_t after) {
  const uint64_t id = node_.NewRequestId();
  scheduler_.AddStarted(id, std::move(command));
  unsynced_.emplace(after, id);
}

uint64_t Pipeline::AddWaiting(const Request& request, Footprint command, uint64_t now_ms) {
  command.may_join = command.may_join && node_.MayJoinSegment(request, now_ms);
  const uint64_t id = node_.NewRequestId();
  Kept& kept = Keep(id, request, std::move(command), now_ms);
  kept.args = OwnedArgs(request.args);
  kept.commands.push_back({request.row, kept.args.args(), request.db});
  return id;
}

uint64_t Pipeline::AddTransaction(const Request& request, Footprint footprint, uint64_t now_ms) {
  const std::vector<Request::Command>& commands = request.commands;
  footprint.is_ordered = true;
  footprint.hands_over = false;
  const auto reads_record = [](const auto& each) { return each.row->kind == RowKind::kRecordRead; };
  footprint.may_join =
      footprint.may_join && request.watches.empty() && std::ranges::none_of(commands, reads_record);
  const uint64_t id = node_.NewRequestId();
  Kept& kept = Keep(id, request, std::move(footprint), now_ms);
  kept.is_transaction = true;
  kept.watches = request.watches;
  for (size_t i = 0; i < commands.size(); ++i) {
    if (commands[i].row->channel_use != 0) {
      kept.messages.emplace_back(i, commands[i]);
    } else {
      kept.commands.push_back(commands[i]);
    }
  }
  return id;
}

Pipeline::Kept& Pipeline::Keep(uint64_t id, const Request& request, Footprint footprint,
                               uint64_t now_ms) {
  Terms terms{.protocol = request.protocol,
              .consistency = *request.consistency,
              .user = std::string(request.user),
              .rights = owner_.CheckedRights(),
              .writer = request.writer,
              .connection = request.connection,
              .cluster_face = request.cluster_face,
              .atomicity = request.atomicity,
              .timeout_ms = request.deadline_ms - now_ms,
              .reply_bytes_max = request.reply_bytes_max};
  if (terms_ == nullptr || *terms_ != terms) {
    terms_ = std::make_shared<const Terms>(std::move(terms));
    ++terms_number_;
  }
  if (request.caller != nullptr) caller_ = request.caller;
  Kept& kept = kept_[id];
  kept.terms = terms_;
  kept.traced = request.traced;
  kept.bytes = footprint.bytes;
  bytes_ += kept.bytes;
  footprint.terms = terms_number_;
  scheduler_.AddWaiting(id, std::move(footprint));
  return kept;
}

void Pipeline::Start(uint64_t now_ms) {
  for (Scheduler::Segment& segment : scheduler_.TakeReady(node_.client_requests()))
    Submit(std::move(segment), now_ms);
}

// A transaction is refused as a whole.
bool Pipeline::EndsDenied(uint64_t id, uint64_t now_ms) {
  Kept& kept = kept_.at(id);
  std::string error;
  const auto check = [&](const Request::Command& command) {
    if (error.empty()) error = owner_.WhyDenied(*command.row, command.args, command.db, now_ms);
  };
  for (const Request::Command& command : kept.commands) check(command);
  for (const auto& [place, command] : kept.messages) check(command);
  if (!error.empty()) {
    End(id, ErrorReply(error, kept.terms->protocol), {}, 0, now_ms);
    return true;
  }
  Terms terms = *kept.terms;
  terms.user = owner_.ScriptUser();
  kept.terms = std::make_shared<const Terms>(std::move(terms));
  return false;
}

void Pipeline::Submit(Scheduler::Segment segment, uint64_t now_ms) {
  if (kept_.at(segment.ids.front()).terms->rights != owner_.CurrentRights()) {
    for (const uint64_t id : std::exchange(segment.ids, {})) {
      if (!EndsDenied(id, now_ms)) segment.ids.push_back(id);
    }
    if (segment.ids.empty()) return;
  }
  const Kept& first = kept_.at(segment.ids.front());
  Sent sent{std::move(segment), SIZE_MAX, first.deadline_ms};
  if (sent.deadline_ms == 0) sent.deadline_ms = now_ms + first.terms->timeout_ms;
  for (const uint64_t id : sent.ids) owner_.OnStarted(id, now_ms);
  std::string reply;
  const Submitted submitted =
      sent.ids.size() == 1 && !first.is_transaction
          ? node_.Submit(RequestOf(first, first.commands.front(), sent.deadline_ms), &reply, now_ms)
          : node_.SubmitCompound(CompoundOf(sent), &reply, now_ms);
  Expect(std::move(sent), submitted, reply, now_ms);
}

Request Pipeline::RequestOf(const Kept& kept, const Request::Command& command,
                            uint64_t deadline_ms) const {
  const Terms& terms = *kept.terms;
  return {.row = command.row,
          .args = command.args,
          .db = command.db,
          .protocol = terms.protocol,
          .consistency = &terms.consistency,
          .cluster_face = terms.cluster_face,
          .deadline_ms = deadline_ms,
          .user = terms.user,
          .writer = terms.writer,
          .atomicity = terms.atomicity,
          .caller = caller_,
          .connection = terms.connection,
          .traced = kept.traced,
          .reply_bytes_max = terms.reply_bytes_max};
}

Request Pipeline::CompoundOf(const Sent& sent) const {
  Request compound = RequestOf(kept_.at(sent.ids.front()), {}, sent.deadline_ms);
  for (const uint64_t id : sent.ids) {
    const Kept& kept = kept_.at(id);
    compound.commands.insert(compound.commands.end(), kept.commands.begin(), kept.commands.end());
    compound.traced |= kept.traced;
  }
  compound.watches = kept_.at(sent.ids.front()).watches;
  compound.multi = true;
  compound.is_segment = sent.ids.size() > 1;
  compound.no_wait = sent.no_wait();
  return compound;
}

void Pipeline::Expect(Sent sent, const Submitted& submitted, std::string_view reply,
                      uint64_t now_ms) {
  if (submitted.done) {
    owner_.CountLookups(submitted.lookups);
    return Take(sent, reply, submitted.failure, submitted.after, now_ms);
  }
  sent_.emplace(submitted.id, std::move(sent));
  owner_.OnSubmitted(submitted.id);
}

void Pipeline::OnReply(const Outbox::Reply& reply, uint64_t now_ms) {
  const auto sent = sent_.extract(reply.request);
  if (!sent.empty()) Take(sent.mapped(), reply.bytes, reply.failure, reply.after, now_ms);
}

void Pipeline::Take(const Sent& sent, std::string_view reply, const Failure& failure,
                    uint64_t after, uint64_t now_ms) {
  const uint64_t id = sent.ids.front();
  if (sent.message != SIZE_MAX) return TakeMessage(id, sent.message, reply, now_ms);
  if (sent.ids.size() > 1) {
    return reply.starts_with('-') ? FailSegment(sent, reply, failure, now_ms)
                                  : TakeSegment(sent, reply, after, now_ms);
  }
  const auto kept = kept_.find(id);
  const bool has_messages = kept != kept_.end() && !kept->second.messages.empty();
  if (has_messages && !reply.starts_with('-')) return TakeSegment(sent, reply, after, now_ms);
  End(id, reply, failure, after, now_ms);
}

void Pipeline::TakeSegment(const Sent& sent, std::string_view reply, uint64_t after,
                           uint64_t now_ms) {
  std::vector<std::string_view> elements = ReplyElements(reply);
  std::span<std::string_view> rest = elements;
  for (const uint64_t id : sent.ids) {
    const size_t count = kept_.at(id).commands.size();
    CHECK(count <= rest.size());
    TakeReplies(id, rest.first(count), after, now_ms);
    rest = rest.subspan(count);
  }
}

// After a timeout the commands keep the segment's deadline. Those whose replicas respond get more
// time, and the others do not each wait for a timeout of their own (routing/request_timeouts.h).
void Pipeline::FailSegment(const Sent& sent, std::string_view error, const Failure& failure,
                           uint64_t now_ms) {
  if (failure.is_refused()) {
    for (const uint64_t id : sent.ids)
      kept_.at(id).deadline_ms = failure.lacks_quorum() ? sent.deadline_ms : 0;
    return scheduler_.OnRefused(sent);
  }
  const auto need = static_cast<int>(node_.view().replicas() / 2 + 1);
  const Failure unread = Failure::ReadTimeout(0, need);
  for (const uint64_t id : sent.ids) {
    scheduler_.writes(id) ? End(id, error, failure, 0, now_ms)
                          : End(id, FailureReply(unread), unread, 0, now_ms);
  }
}

void Pipeline::TakeReplies(uint64_t id, std::span<std::string_view> replies, uint64_t after,
                           uint64_t now_ms) {
  Kept& kept = kept_.at(id);
  // Another command of the segment may have asked for traces.
  if (kept.traced == 0) {
    for (std::string_view& reply : replies) ScriptTrace::Take(&reply);
  }
  if (!kept.is_transaction) return End(id, replies.front(), {}, after, now_ms);
  kept.after = after;
  auto next = replies.begin();
  for (const auto& [place, command] : kept.messages) {
    while (kept.replies.size() < place) kept.replies.emplace_back(*next++);
    kept.replies.emplace_back();
  }
  kept.replies.insert(kept.replies.end(), next, replies.end());
  kept.open_messages = kept.messages.size() + 1;  // so that it outlives the loop
  for (const auto& [place, command] : kept.messages) {
    std::string reply;
    const Submitted submitted =
        node_.Submit(RequestOf(kept, command, now_ms + kept.terms->timeout_ms), &reply, now_ms);
    Expect({{.ids = {id}}, place}, submitted, reply, now_ms);
  }
  TakeMessage(id, SIZE_MAX, {}, now_ms);
}

void Pipeline::TakeMessage(uint64_t id, size_t place, std::string_view reply, uint64_t now_ms) {
  Kept& kept = kept_.at(id);
  if (place != SIZE_MAX) kept.replies[place] = reply;
  if (--kept.open_messages > 0) return;
  std::string all;
  ReplyWriter(&all, kept.terms->protocol).Array(kept.replies.size());
  for (const std::string& each : kept.replies) all += each;
  End(id, all, {}, kept.after, now_ms);
}

// A node that is alone has one log, of which a crash keeps a beginning.
void Pipeline::End(uint64_t id, std::string_view reply, const Failure& failure, uint64_t after,
                   uint64_t now_ms) {
  if (const auto kept = kept_.extract(id)) bytes_ -= kept.mapped().bytes;
  if (after > node_.shared().store().durable() && !node_.is_alone() && scheduler_.writes(id)) {
    unsynced_.emplace(after, id);
  } else {
    scheduler_.OnEnded(id);
  }
  std::string explained;
  if (failure.reason == FailureReason::kReadTimeout && node_.shared().disk().failed() &&
      reply == FailureReply(failure))
    reply = explained = ErrorReply(FailureText(failure).append(kDiskHint), 2);
  owner_.OnAnswered(id, reply, failure, after, now_ms);
}

void Pipeline::OnDurable(uint64_t durable) {
  while (!unsynced_.empty() && unsynced_.begin()->first <= durable) {
    scheduler_.OnEnded(unsynced_.begin()->second);
    unsynced_.erase(unsynced_.begin());
  }
}

std::vector<uint64_t> Pipeline::Abandon() {
  std::vector<uint64_t> ids;
  for (const auto& [request, sent] : sent_) {
    node_.Abandon(request);
    ids.push_back(request);
  }
  for (const auto& [id, kept] : kept_) ids.push_back(id);
  return ids;
}

}  // namespace kindred
