#include "network/connection.h"

#include <poll.h>

#include <utility>

#include "session/server.h"
#include "system/log.h"

namespace kindred {
namespace {

// Memory that a connection keeps for its next replies.
constexpr size_t kOutputBytesKept = size_t{64} << 10;
constexpr uint32_t kGatheredTurnsMax = 8;

// The client has closed its end, which the loop may not have read yet.
bool HasHungUp(int socket) {
  pollfd watched{.fd = socket, .events = POLLRDHUP, .revents = 0};
  return poll(&watched, 1, 0) > 0;
}

}  // namespace

Connection::Connection(LoopHost& loop, uint64_t id, Face face, std::unique_ptr<Gateway> gateway,
                       bool is_internal)
    : loop_(loop),
      id_(id),
      face_(face),
      is_internal_(is_internal),
      stream_(loop.uv(), loop.read_buffer(), *this),
      gateway_(std::move(gateway)) {}

Connection::~Connection() {
  const bool is_surplus = gateway_ != nullptr && gateway_->surplus();
  if (!is_internal_ && !is_surplus) loop_.server().clients().Leave();
  if (session_ && session_->heard_http()) loop_.TellHttp(session_->client().address);
  if (session_ && session_->has_oversized_command()) {
    Log(LogLevel::kWarning, "a command of client {} exceeds client-query-buffer-limit: closed",
        session_->client().address);
  }
}

bool Connection::Open(int socket, std::unique_ptr<TlsSession> tls) {
  const bool encrypted = tls != nullptr;
  if (stream_.Open(socket, std::move(tls)) != 0) return false;
  stream_.SetKeepalive(static_cast<unsigned>(loop_.server().tcp_keepalive_s()));
  opened_ms_ = heard_ms_ = loop_.now_ms();
  Session::Peername names{stream_.PeerName(), stream_.LocalName(), socket, encrypted,
                          [&loop = loop_, id = id_] { loop.Wake(id); }};
  names.is_internal = is_internal_;
  names.admission = &loop_.admission();
  names.connection = id_;
  session_.emplace(loop_.server(), loop_.node(), face_, std::move(names), heard_ms_);
  if (gateway_ != nullptr) {
    if (encrypted) stream_.AlsoAcceptPlain();  // for the probes of load balancers
    session_->ServeGateway();
    gateway_->Open(
        *session_,
        [&loop = loop_](std::function<void()> task) { loop.RunOnWorker(std::move(task)); },
        opened_ms_);
  }
  stream_.StartReading();
  return true;
}

void Connection::OnBytes(std::string_view bytes) {
  if (gateway_ != nullptr) return FeedGateway(bytes);
  loop_.OnClientBytes(*this, bytes);
}

void Connection::Run(std::string_view bytes) {
  heard_ms_ = loop_.now_ms();
  session_->OnBytes(bytes, heard_ms_);
  turn_bytes_ += bytes.size();
  loop_.OnPartialCommand(session_->client().buffered_bytes.load(std::memory_order_relaxed));
  if (session_->ReadingPaused() || turn_bytes_ >= kClientTurnBytesMax) stream_.StopReading();
  TakeNewRequests();
  loop_.Touch(*this);
}

void Connection::OnReply(const Outbox::Reply& reply) {
  session_->OnReply(reply, loop_.now_ms());
  TakeNewRequests();
  loop_.Touch(*this);
}

void Connection::OnTick() {
  if (session_->IsWoken() && HasHungUp(session_->client().fd)) ended_ = true;
  const bool has_gone = session_->AwaitsElement() && (ended_ || broken_);
  if (session_->WantsTicks() && !has_gone) session_->OnTick(loop_.now_ms());
  TakeNewRequests();
  loop_.Touch(*this);
}

void Connection::OnTurn() {
  session_->BeginTurn();
  session_->OnBytes({}, loop_.now_ms());
  TakeNewRequests();
  loop_.Touch(*this);
}

void Connection::OnAdmitted() {
  session_->OnAdmitted(loop_.now_ms());
  if (!broken_ && !session_->Killed()) OnTurn();
}

void Connection::GiveUpOnDisk(uint64_t durable) {
  if (session_->WaitsFor() <= durable) return;
  session_->GiveUpOnDisk(durable);
  loop_.Touch(*this);
}

void Connection::TakeNewRequests() {
  for (uint64_t request : session_->TakeNewRequests()) {
    ++requests;
    loop_.Expect(request, *this);
  }
}

void Connection::OnEnd(int error) {
  if (const std::string why = stream_.tls_error(); !why.empty()) {
    loop_.TellTlsTrouble(session_->client().address, why);
  }
  if (error == UV_EOF) {
    ended_ = true;
  } else {
    broken_ = true;
  }
  loop_.Touch(*this);
}

void Connection::OnSent() { loop_.Touch(*this); }

// A pipeline that is still being read gathers more for its segments.
void Connection::StartWaiting(uint64_t durable) {
  const bool reads_on = session_->WaitsForTurn() && !broken_ && !loop_.Drains(face_);
  if (session_->Killed() || (reads_on && ++gathered_turns_ < kGatheredTurnsMax)) return;
  gathered_turns_ = 0;
  if (session_->has_waiting()) loop_.OnArrival();
  if (!session_->StartWaiting(durable, loop_.now_ms())) return;
  TakeNewRequests();
  loop_.OnInput();
}

// Commands that wait are run even if their client has gone, since later ones may have been.
bool Connection::IsOver() const {
  if (session_->Killed()) return true;
  if (broken_ || stream_.broken()) return !session_->has_waiting();
  if (stream_.unsent_bytes() > 0 || session_->WaitsFor() > 0) return false;
  // Also while a try is in flight, which is then not committed (coordinator/group_job.h).
  if (ended_ && session_->is_blocked()) return true;
  if (session_->AwaitsElement() && loop_.Drains(face_)) return true;
  if (session_->CloseAfterOutput()) return true;
  if (loop_.Drains(face_)) return session_->Idle();
  return ended_ && session_->Done();
}

bool Connection::Flush(uint64_t durable) {
  turn_bytes_ = 0;
  if (gateway_ != nullptr) return FlushGateway(durable);
  // A client that has gone takes no element.
  if (session_->IsWoken() && !ended_ && !broken_ && !session_->Killed() && !loop_.Drains(face_)) {
    OnTick();
    loop_.OnInput();
  }
  StartWaiting(durable);
  const uint64_t unsent = stream_.unsent_bytes();
  const bool held = IsHeld(unsent);
  paced_ = !held && IsPaced(unsent);
  const bool waits = held || paced_;
  if (broken_) {
    // Replies that stayed would hide from WaitsFor what the remaining commands wait for.
    session_->TakeOutput(durable, &output_);
    output_.clear();
  }
  size_t given = 0;
  while (!broken_ && !waits) {
    // Before the write, as on Redis: the hard limit is one for clients that read quickly too.
    if (TakesTooLittle(loop_.now_ms())) return false;
    session_->TakeOutput(durable, &output_);
    given += output_.size();
    stream_.Send(&output_);
    if (!session_->WantsToRun() || wants_turn || loop_.Drains(face_)) break;
    if (given >= kClientTurnBytesMax || stream_.unsent_bytes() > kClientUnsentBytesPause) break;
    session_->OnBytes({}, loop_.now_ms());
    TakeNewRequests();
    loop_.OnInput();
    StartWaiting(durable);
  }
  const bool has_more = session_->WaitsForTurn() || (session_->WantsToRun() && !waits);
  if (has_more && !broken_ && !loop_.Drains(face_)) loop_.RunNextTurn(*this);
  session_->BeginTurn();
  if (output_.capacity() > kOutputBytesKept) output_ = std::string();
  NoteUnsent(unsent);
  if (IsEvicted() || TakesTooLittle(loop_.now_ms()) || IsOver()) return false;
  // What else the session waits for comes without the client's help, so that it never waits for a
  // client that waits to be read.
  if (ended_ || broken_ || loop_.Drains(face_) || (session_->ReadingPaused() && !held)) {
    stream_.StopReading();
  } else {
    stream_.StartReading();
  }
  return true;
}

// Whether its commands wait until it has taken replies. It is read on.
bool Connection::IsHeld(uint64_t unsent) {
  const uint64_t now_ms = loop_.now_ms();
  // Since that was noted nothing has been added.
  if (unsent == 0 || unsent < session_->client().unsent_bytes) taken_ms_ = now_ms;
  return unsent > kClientUnsentBytesPause && loop_.server().clients().short_of_memory() &&
         !loop_.Drains(face_) && session_->input_bytes() < kClientHeldBytesMax &&
         now_ms - taken_ms_ < kClientHeldMsMax;
}

// Whether they wait for a moment, as replies that are not taken need new memory. A MONITOR client
// waits for longer: what it has not been given has a bound (clients/monitors.h).
bool Connection::IsPaced(uint64_t unsent) {
  if (unsent <= kClientUnsentBytesPause || loop_.Drains(face_)) return false;
  return session_->client().monitor || !loop_.server().clients().MayGrow(loop_.now_ms());
}

bool Connection::IsEvicted() {
  const Client& client = session_->client();
  if (!client.evicted.load(std::memory_order_relaxed)) return false;
  Server& server = loop_.server();
  server.statistics().OfLoop(loop_.node().loop()).Add(Counter::kEvicted);
  std::string line = server.clients().Line(client, loop_.now_ms());
  line.pop_back();  // its line feed
  Log(LogLevel::kWarning,
      "client buffers exceed maxmemory-clients; closed the client that used most: {}", line);
  return true;
}

// `before`: what was unsent when the turn's end began.
void Connection::NoteUnsent(uint64_t before) {
  const uint64_t unsent = stream_.unsent_bytes();
  Clients& clients = loop_.server().clients();
  session_->client().unsent_bytes.store(unsent, std::memory_order_relaxed);
  clients.NoteMemory(session_->client());
  if (before > kClientUnsentBytesPause && unsent > before) {
    clients.NoteGrowth(unsent - before, loop_.now_ms());
  }
}

bool Connection::TakesTooLittle(uint64_t now_ms) {
  if (is_internal_ || session_->paces_output()) return false;
  Client& client = session_->client();
  if (session_->has_dropped_reply()) {
    if (IsEvicted()) return true;
    client.is_over_output_limit = true;
    Log(LogLevel::kWarning, "a reply to client {} exceeds client-output-buffer-limit: closed",
        client.address);
    return true;
  }
  const uint64_t waiting = stream_.unsent_bytes() + session_->output_bytes() +
                           client.message_bytes.load(std::memory_order_relaxed);
  if (!output_watch_.IsOver(loop_.server().output_limit(client), waiting, now_ms)) return false;
  client.is_over_output_limit = true;
  Log(LogLevel::kWarning,
      "client {} is not reading its replies, and {} pending bytes exceed "
      "client-output-buffer-limit: closed",
      client.address, waiting);
  return true;
}

bool Connection::IsOverdue(uint64_t now_ms) {
  if (gateway_ != nullptr) return IsGatewayOverdue(now_ms);
  if (stream_.unsent_bytes() > 0) loop_.Touch(*this);  // it may have been held for long enough
  if (TakesTooLittle(now_ms)) return true;
  if (stream_.handshaking() && now_ms > opened_ms_ + kClientHandshakeMsMax) {
    loop_.TellTlsTrouble(session_->client().address, "it did not finish the handshake in time");
    return true;
  }
  const uint64_t timeout_ms = loop_.server().idle_timeout_s() * 1000;
  const Client& client = session_->client();
  if (timeout_ms == 0 || is_internal_ || client.monitor || client.is_subscriber()) return false;
  return session_->Done() && now_ms > heard_ms_ + timeout_ms;
}

}  // namespace kindred
