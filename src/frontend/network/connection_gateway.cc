// A connection whose client speaks through a gateway.
#include "network/connection.h"

namespace kindred {
namespace {

// Then it is the turn of other clients.
constexpr size_t kGatewayCallsPerTurn = 32;

}  // namespace

void Connection::FeedGateway(std::string_view bytes) {
  gateway_->OnBytes(bytes);
  turn_bytes_ += bytes.size();
  if (!gateway_->WantsBytes() || turn_bytes_ >= kClientTurnBytesMax) stream_.StopReading();
  loop_.Touch(*this);
}

// Returns whether another call may get further.
bool Connection::AdvanceGateway(uint64_t durable) {
  Gateway::Io io{loop_.now_ms(), loop_.Drains(face_), stream_.unsent_bytes() > 0,
                 stream_.lacks_certificate(), stream_.has_tls()};
  StartWaiting(durable);
  if (session_->has_dropped_reply()) return false;
  session_->TakeOutput(durable, &io.replies);
  const bool has_more = gateway_->Advance(io);
  stream_.Send(&io.output);
  if (io.commands.empty() && !session_->WantsToRun()) return has_more;
  loop_.OnArrival();
  session_->OnBytes(io.commands, io.now_ms);
  TakeNewRequests();
  loop_.OnInput();
  return true;
}

bool Connection::FlushGateway(uint64_t durable) {
  if (broken_ || session_->Killed()) return false;
  Client& client = session_->client();
  const uint64_t unsent = stream_.unsent_bytes();
  if (unsent == 0 || unsent < client.unsent_bytes) taken_ms_ = loop_.now_ms();

  bool has_more = true;
  for (size_t steps = 0; has_more && steps < kGatewayCallsPerTurn; ++steps) {
    has_more = AdvanceGateway(durable);
  }
  if (has_more || session_->WaitsForTurn()) loop_.RunNextTurn(*this);
  session_->BeginTurn();

  client.buffered_bytes.store(session_->input_bytes() + gateway_->held_bytes(),
                              std::memory_order_relaxed);
  NoteUnsent(unsent);
  if (stream_.broken() || IsEvicted() || session_->has_dropped_reply()) return false;
  const bool is_left = (ended_ || loop_.Drains(face_)) && !has_more && !gateway_->busy();
  const bool is_over = is_left || gateway_->closed() || session_->CloseAfterOutput();
  if (is_over && stream_.unsent_bytes() == 0) return false;
  ended_ || !gateway_->WantsBytes() ? stream_.StopReading() : stream_.StartReading();
  return true;
}

void Connection::Displace() {
  std::string last = gateway_->Displace();
  stream_.Send(&last);
}

// The gateway keeps the deadlines of requests itself.
bool Connection::IsGatewayOverdue(uint64_t now_ms) {
  loop_.Touch(*this);
  return stream_.unsent_bytes() > 0 && now_ms > taken_ms_ + kGatewayUnsentMsMax;
}

}  // namespace kindred
