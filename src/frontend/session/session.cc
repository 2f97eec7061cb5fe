#include "session/session.h"

#include <algorithm>
#include <utility>

#include "clients/cluster_client.h"
#include "clients/session_errors.h"
#include "resp/errors.h"
#include "resp/failure_text.h"
#include "resp/look_ahead.h"
#include "session/follow_up.h"
#include "session/server.h"
#include "session/transaction.h"

namespace kindred {
namespace {

ParserLimits LimitsOf(const Server& server) {
  ParserLimits limits;
  limits.max_bulk_bytes = server.value_bytes_max();
  limits.max_query_bytes = server.query_buffer_bytes_max();
  return limits;
}

// Memory that a session keeps for input to come.
constexpr size_t kInputBytesKept = size_t{64} << 10;
// While a command waits for admission, what is beyond this waits in the socket.
constexpr size_t kUnadmittedBytesMax = size_t{16} << 10;
// An argument gets its room when so much of it has come: one part of so many.
constexpr size_t kArgumentParts = 128;

}  // namespace

Session::Session(Server& server, Node& node, Face face, Peername names, uint64_t now_ms)
    : server_(server),
      node_(node),
      statistics_(server.statistics().OfLoop(node.loop())),
      hot_keys_(server.hot_keys().OfLoop(node.loop())),
      user_(server.acl(), names.is_internal),
      timer_(server, node.loop(), client_),
      admission_(names.is_internal ? nullptr : names.admission),
      connection_(names.connection),
      parser_(LimitsOf(server)),
      pipeline_(node, *this),
      consistency_(server.DefaultConsistency()),
      transaction_(std::make_unique<Transaction>()) {
  client_.face = face;
  client_.address = std::move(names.client);
  client_.local_address = std::move(names.local);
  client_.fd = names.fd;
  client_.tls = names.tls;
  client_.is_internal = names.is_internal;
  client_.no_evict = names.is_internal;
  client_.wake = std::move(names.wake);
  client_.connected_ms = now_ms;
  client_.active_ms = now_ms;
  if (face == Face::kCluster) {
    cluster_client_ = std::make_unique<ClusterClient>(
        server.slot_maps(), *server.shared().cluster().view(), client_.address);
  }
  server_.clients().Add(&client_);
  statistics_.Add(Counter::kConnections);
}

Session::~Session() {
  for (const auto& [request, record] : audited_) server_.audit_log().Add(record);
  if (has_oversized_command_) statistics_.Add(Counter::kOverInputLimit);
  if (client_.is_over_output_limit) statistics_.Add(Counter::kOverOutputLimit);
  LeaveRoles();
  if (script_caller_ != nullptr) script_caller_->run = nullptr;
  if (client_.monitor) server_.monitors().Remove(&client_);
  server_.waiters().Release(&client_);
  if (blocked_ != nullptr) server_.waiters().Remove(&client_);
  if (blocked_ != nullptr && blocked_->request != 0) Abandon(blocked_->request);
  server_.clients().Remove(&client_);
  server_.tracking().Leave(&client_);
  UnsubscribeFromAll();
  if (piped_reply_ != nullptr) piped_reply_->Close(BytePipe::State::kBroken);
  node_.OnDisconnect(client_.id, Killed());
  for (const uint64_t id : pipeline_.Abandon()) {
    if (admission_ != nullptr) admission_->Abandon(id);
  }
  if (transaction_->request != 0) Abandon(transaction_->request);
}

void Session::OnBytes(std::string_view bytes, uint64_t now_ms) {
  if (!bytes.empty()) {
    statistics_.Add(Counter::kInputBytes, bytes.size());
    statistics_.Add(Counter::kReads);
    client_.active_ms.store(now_ms, std::memory_order_relaxed);
  }
  if (!input_.empty()) {
    if (!closing_) {
      MakeRoom();
      input_.append(bytes);
    }
    RunInput(now_ms);
    return;
  }
  // The usual case: whole commands, which are run where they lie.
  size_t used = Run(bytes, now_ms);
  if (!closing_ && used < bytes.size()) input_.assign(bytes.substr(used));
  NoteInput();
}

// Moving hundreds of megabytes to a place of twice the size, as appending does, would keep the
// other clients waiting. What a client only announces takes no more than addresses.
void Session::MakeRoom() {
  if (stalled_) return;  // The parser would ask for bytes that have come since it last ran.
  const size_t wanted = parser_.BytesWanted();
  const size_t end = input_.size() + wanted;
  if (end <= input_.capacity() || wanted / kArgumentParts > input_bytes()) return;
  input_.reserve(end + end / kArgumentParts);  // The last read also brings what follows.
}

void Session::OnReply(const Outbox::Reply& reply, uint64_t now_ms) {
  CountLookups(reply.lookups);
  if (reply.request == roster_request_) EndRosterChange();
  const bool is_try = blocked_ != nullptr && blocked_->request == reply.request;
  const bool is_step = transaction_->request != 0 && transaction_->request == reply.request;
  if (admission_ != nullptr && (is_try || is_step)) admission_->End(reply.request, now_ms);
  if (reply.request == question_request_) {
    question_request_ = 0;
    (is_step ? transaction_->request : waits_for_) = 0;
    if (is_step) RunSteps(now_ms);
  } else if (is_try) {
    OnTried(reply.bytes, reply.failure, reply.after, now_ms);
  } else if (is_step) {
    TakeStep(*transaction_, reply.bytes, reply.failure, reply.after, now_ms);
    RunSteps(now_ms);
  } else {
    pipeline_.OnReply(reply, now_ms);
  }
  if (reply.bytes.size() >= kAlwaysBuiltBytes) NoteOutput();
  RunInput(now_ms);
}

std::vector<uint64_t> Session::TakeNewRequests() { return std::exchange(new_requests_, {}); }

void Session::TakeOutput(uint64_t durable, std::string* out) {
  if (client_.is_held) return;
  size_t before = out->size();
  if (client_.monitor && !closing_) TakeMonitored();
  const bool closes = client_.closes_after_messages;  // first, as it is set after they are posted
  if (HasMessages() && !closing_) TakeMessages();
  closing_ = closing_ || closes;
  // Only pushes are behind these. During a try they wait, as its reply may be older than an
  // invalidation.
  if (AwaitsElement()) chain_.MoveToEnd(kBlockedRequest);
  if (sleeps_until_ms_ != 0) chain_.MoveToEnd(kSleepRequest);
  chain_.TakeOutput(durable, out);
  timer_.OnDurable(durable);
  if (out->size() > before) {
    statistics_.Add(Counter::kOutputBytes, out->size() - before);
    statistics_.Add(Counter::kWrites);
  }
  NoteOutput();
}

void Session::GiveUpOnDisk(uint64_t durable) {
  const Failure failure{FailureReason::kDiskTimeout};
  chain_.GiveUp(durable, FailureReply(failure), failure);
  pipeline_.OnDurable(UINT64_MAX);
}

bool Session::ReadingPaused() const {
  if (awaits_admission_since_ms_ != 0 && input_bytes() >= kUnadmittedBytesMax) return true;
  return chain_.pending() >= window_.replies() || chain_.bytes() >= kOutputWaitingBytesMax ||
         ((waits_for_ != 0 || stalled_ || WantsTicks()) && input_bytes() >= kInputWaitingBytesMax);
}

bool Session::CloseAfterOutput() const {
  return closing_ && (chain_.empty() || (client_.closes_after_messages && AwaitsElement()));
}

void Session::OnTick(uint64_t now_ms) {
  if (std::exchange(asks_again_, false)) OnReply({question_request_, 0, {}}, now_ms);
  if (AwaitsElement()) TickBlocked(now_ms);
  if (piped_reply_ != nullptr) TakePipedReply();
  if (sleeps_until_ms_ == 0) return RunInput(now_ms);
  if (now_ms < sleeps_until_ms_) return;
  sleeps_until_ms_ = 0;
  OnAnswered(kSleepRequest, "+OK\r\n", {}, 0, now_ms);
  RunInput(now_ms);
}

void Session::TakePipedReply() {
  if (client_.unsent_bytes + chain_.bytes() >= kOutputWaitingBytesMax) return;
  const BytePipe::Piece piece = piped_reply_->Read(/*waits=*/false);
  if (!piece.bytes.empty()) {
    chain_.Open()->append(piece.bytes);
    chain_.Written();
  }
  paces_output_ = piece.state != BytePipe::State::kComplete;
  if (piece.state == BytePipe::State::kBroken) closing_ = true;
  if (piece.state != BytePipe::State::kOpen) piped_reply_.reset();
}

void Session::Monitor() {
  client_.monitor = true;
  server_.monitors().Add(&client_);
}

void Session::TakeMonitored() {
  server_.monitors().Take(client_, chain_.Open());
  chain_.Written();
}

// What was published for the client, and is behind the replies that it is to get before. It gets
// that in any case: CLIENT REPLY is about replies.
void Session::TakeMessages() {
  chain_.set_muted(false);
  server_.subscribers().Take(&client_, protocol_, chain_.Open());
  chain_.Written();
  chain_.set_muted(replies_ != Replies::kOn);
}

void Session::UnsubscribeFromAll() {
  const auto left = server_.subscribers().Leave(&client_);
  if (face() == Face::kSentinel) return;  // The other nodes were never told.
  for (size_t kind = 0; kind < left.size(); ++kind) {
    for (const std::string& name : left[kind]) {
      node_.announcer().Remove(static_cast<ChannelKind>(kind), name);
    }
  }
  node_.announcer().Tell(&node_.outbox());
}

// A command has run: whether the next one's reply is wanted.
void Session::NextReply() {
  if (replies_ == Replies::kSkip) {
    set_replies(Replies::kOn);
  } else if (replies_ == Replies::kSkipNext) {
    set_replies(Replies::kSkip);
  }
}

void Session::set_replies(Replies replies) {
  replies_ = replies;
  chain_.set_muted(replies != Replies::kOn);
}

void Session::set_protocol(int protocol) {
  protocol_ = protocol;
  client_.protocol.store(static_cast<uint8_t>(protocol), std::memory_order_relaxed);
}

void Session::set_db(uint8_t db) {
  db_ = db;
  client_.db.store(db, std::memory_order_relaxed);
}

void Session::ResetState() {
  set_protocol(2);
  set_db(0);
  set_replies(Replies::kOn);
  if (client_.monitor.exchange(false)) server_.monitors().Remove(&client_);
  UnsubscribeFromAll();
  if (tracking_.on) SetTracking({});
  consistency_ = server_.DefaultConsistency();
  order_.reset();
  EndTransaction();
  if (cluster_client_ != nullptr) cluster_client_->set_readonly(false);
  user_.Reset();
  server_.clients().ChangeWords(client_, [](ClientWords& words) {
    words.user = kDefaultUser;
    words.name.clear();
  });
  client_.no_evict = client_.no_touch = false;
}

bool Session::CanRun() const {
  return commands_left_ > 0 && !closing_ && waits_for_ == 0 && sleeps_until_ms_ == 0 &&
         blocked_ == nullptr && piped_reply_ == nullptr && !transaction_->running &&
         awaits_admission_since_ms_ == 0 && !client_.is_held && !IsAwaited(awaits_) &&
         pipeline_.bytes() < kPipelineBytesMax && chain_.pending() < window_.replies() &&
         chain_.bytes() < kOutputWaitingBytesMax;
}

void Session::RunInput(uint64_t now_ms) {
  if (input_begin_ == input_.size()) return;
  if (!CanRun()) {
    stalled_ = true;
    return;
  }
  input_begin_ += Run(std::string_view(input_).substr(input_begin_), now_ms);
  DropRunInput();
}

// What has been run stays until it is at least half of the input, so that each byte is moved about
// once, however few commands run at a time.
void Session::DropRunInput() {
  if (closing_) input_begin_ = input_.size();
  if (input_begin_ == input_.size()) {
    if (input_.capacity() > kInputBytesKept) input_ = std::string();
    input_.clear();
    input_begin_ = 0;
  } else if (input_begin_ > input_.size() / 2) {
    input_.erase(0, input_begin_);
    input_begin_ = 0;
  }
  NoteInput();
}

void Session::NoteInput() {
  client_.buffered_bytes.store(input_bytes(), std::memory_order_relaxed);
  client_.buffer_free_bytes.store(input_.capacity() - input_bytes(), std::memory_order_relaxed);
}

void Session::NoteOutput() {
  client_.output_bytes.store(chain_.bytes(), std::memory_order_relaxed);
  client_.replies_waiting.store(chain_.slots(), std::memory_order_relaxed);
  // The replies that other clients get in this turn have that much less room.
  if (chain_.bytes() >= kAlwaysBuiltBytes) server_.clients().NoteMemory(client_);
}

// Of commands that came together, the records are waited for together. The first of them is about
// to run.
void Session::LookAhead(std::string_view input) {
  keys_ahead_.clear();
  const size_t commands = FirstArguments(input, Node::kKeysAheadMax, &keys_ahead_);
  looked_ahead_ = commands > 0 ? commands - 1 : 0;
  if (keys_ahead_.size() > 1) node_.LookAhead(keys_ahead_, db_);
}

// Returns how many bytes of whole commands have been run.
size_t Session::Run(std::string_view input, uint64_t now_ms) {
  size_t used = 0;
  stalled_ = false;
  looked_ahead_ = 0;
  timer_.BeginTurn();
  while (used < input.size()) {
    if (!CanRun()) {
      stalled_ = true;
      break;
    }
    awaits_ = Awaits::kNothing;
    parser_.set_stranger(user_.IsStranger());
    const std::string_view rest = input.substr(used);
    ParseStatus status = parser_.Parse(rest);
    if (status == ParseStatus::kNeedMore) break;
    if (status == ParseStatus::kError) {
      has_oversized_command_ = parser_.error().empty();
      if (!has_oversized_command_) Refuse(ProtocolError(parser_.error()));
      closing_ = true;
      break;
    }
    if (looked_ahead_ > 0) {
      --looked_ahead_;
    } else if (parser_.consumed() < rest.size()) {
      LookAhead(rest);
    }
    Args args = parser_.args();
    if (is_in_handshake_ && AwaitsHandshake(args, rest.substr(parser_.consumed()), now_ms)) break;
    input_follows_ = parser_.consumed() < rest.size();
    NotePipeline(parser_.consumed(), rest.size());
    if (!args.empty() && Execute(args, consistency_, false, now_ms) == Ran::kWaits) break;
    if (question_request_ == 0) {  // Else a step of EXEC has asked.
      member_answers_.reset();
      asks_until_ms_ = 0;
    }
    // What it has published for itself comes right behind the reply.
    if (!node_.outbox().publishes.empty()) {
      server_.Deliver(&node_.outbox().publishes);
      if (HasMessages()) TakeMessages();
    }
    used += parser_.consumed();
    pipeline_bytes_ -= parser_.consumed();
    --commands_left_;
    if (!args.empty() && replies_ != Replies::kOn) NextReply();
    if (!args.empty() && heeds_caching() && !transaction_->open) --cached_commands_;
  }
  NoteOutput();
  return used;
}

void Session::ChangeRoster(RosterChange change) {
  at_node_ = [this, change = std::move(change)](std::string* reply, uint64_t now_ms) mutable {
    return SubmitRosterChange(std::move(change), reply, now_ms);
  };
}

}  // namespace kindred
