#include "network/accepted_link.h"

#include <utility>

#include "acl/secrets.h"
#include "store/commit_plug.h"

namespace kindred {

IncomingLink::IncomingLink(uv_loop_t* loop, ReadBuffer& buffer, const HandshakeSettings& settings,
                           const PeerTrust& trust, PeerTls& tls,
                           std::function<void(PeerEvent)> on_ready)
    : stream_(loop, buffer, *this),
      handshake_(settings, SecretRandomBytes(kNonceBytes)),
      trust_(trust),
      tls_(tls),
      on_ready_(std::move(on_ready)),
      deadline_ms_(uv_now(loop) + kIncomingDeadlineMs) {}

bool IncomingLink::Open(int socket) {
  if (stream_.Open(socket, tls_.speaks_tls() ? tls_.context().FromPeer() : nullptr) != 0)
    return false;
  if (!tls_.only_speaks_tls()) stream_.AlsoAcceptPlain();
  name_ = stream_.PeerName();
  stream_.StartReading();
  return true;
}

void IncomingLink::OnBytes(std::string_view bytes) {
  if (over_) return;
  std::string out;
  const PeerUser user = trust_.UserOf(stream_.descriptor());
  if (Refuse(std::string(trust_.WhyRefused(user)))) return;
  if (!stream_.has_tls() && Refuse(tls_.WhyNoPlainLink())) return;
  switch (handshake_.OnBytes(bytes, &out)) {
    case HandshakeState::kOpening:
      stream_.Send(&out);
      return;
    case HandshakeState::kRefused:
      stream_.Send(&out);
      over_ = true;
      why_ = handshake_.refusal();
      return;
    case HandshakeState::kReady:
      break;
  }
  if (!stream_.has_tls() && Refuse(tls_.WhyNoPlainLink(handshake_.peer()))) return;
  over_ = true;
  // The few bytes of the welcome have left long ago: the peer has answered them.
  if (stream_.unsent_bytes() > 0) return;
  std::unique_ptr<TlsSession> tls;
  const int socket = stream_.TakeSocket(&tls);
  if (socket < 0) return;
  on_ready_(
      {socket, handshake_.peer(), std::move(out), handshake_.TakeRest(), std::move(tls), user});
}

bool IncomingLink::Refuse(std::string why) {
  if (why.empty()) return false;
  std::string out;
  SayOnLink(LinkSaying::kRefusal, kHandshakeVersion, BodyOf(LinkRefusal{why}), &out);
  stream_.Send(&out);
  why_ = std::move(why);
  over_ = true;
  return true;
}

void IncomingLink::OnEnd(int) {
  if (over_) return;
  over_ = true;
  if (const std::string error = stream_.tls_error(); !error.empty()) why_ = "TLS: " + error;
}

AcceptedLink::AcceptedLink(Host& host, uv_loop_t* loop, ReadBuffer& buffer, LinkId id, Peer peer,
                           uint32_t lane)
    : host_(host), id_(id), peer_(peer), lane_(lane), stream_(loop, buffer, *this) {}

bool AcceptedLink::Open(PeerEvent event) {
  if (stream_.Open(event.socket, std::move(event.tls)) != 0) return false;
  user_ = event.user;
  has_tls_trouble_ = TlsClaim::Of(event.peer).is_distrusted;
  stream_.Send(&event.greeting);
  stream_.StartReading();
  if (!event.rest.empty()) OnBytes(event.rest);
  return true;
}

void AcceptedLink::OnBytes(std::string_view bytes) {
  const CommitPlug plug;
  if (over_) return;
  const bool sane = frames_.OnBytes(
      bytes, [this](std::span<Message> messages) { host_.OnRequests(*this, messages); });
  if (!sane) {
    over_ = true;
    foreign_ = true;
    why_ = "the peer sent a malformed message";
  }
  host_.OnBusy(frames_.TakeBusyBytes());
  host_.OnMoving(frames_.awaited_bytes());
  host_.OnAcceptedInput(*this);
}

void AcceptedLink::OnEnd(int error) {
  over_ = true;
  why_ = error == UV_EOF ? "closed by the peer" : uv_strerror(error);
  if (const std::string trouble = stream_.tls_error(); !trouble.empty()) why_ = "TLS: " + trouble;
  host_.OnAcceptedInput(*this);
}

void AcceptedLink::OnSent() {
  host_.OnMoving(stream_.unsent_bytes());
  if (has_more()) host_.OnAcceptedInput(*this);
}

void AcceptedLink::Send(const Message& message) {
  frames_.AddAnswer(message, stream_);
  if (!frames_.IsFull(stream_)) return;
  is_paused_ = true;
  stream_.StopReading();
}

bool AcceptedLink::Flush() {
  if (over_) return false;
  host_.OnMoving(frames_.waiting_bytes());
  if (!frames_.Flush(stream_)) {
    why_ = stream_.broken() ? "sending failed" : "the peer is not reading its messages";
    return false;
  }
  if (is_paused_ && !frames_.IsFull(stream_)) {
    is_paused_ = false;
    stream_.StartReading();
  }
  return true;
}

}  // namespace kindred
