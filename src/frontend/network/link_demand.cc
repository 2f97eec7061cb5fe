#include "network/link_demand.h"

#include <utility>

#include "message/channel_messages.h"
#include "message/gossip_messages.h"

namespace kindred {

bool LinkDemand::Lets(const Message& message, uint64_t now_ms) {
  // That nobody subscribes to anything is news only to a peer that may have been told otherwise.
  const auto* audience = message.GetIf<Audience>();
  const bool is_news =
      audience != nullptr ? !audience->IsNothing() || used_ms_ != 0 : !message.Is<Heartbeat>();
  if (is_news) used_ms_ = now_ms;
  if (state_ == State::kDialed) return true;
  if (is_news && waiting_.size() < kWaitingMax) {
    state_ = State::kWakes;
    waiting_.push_back(message);
  }
  return false;
}

std::vector<Message> LinkDemand::OnDialed() {
  state_ = State::kDialed;
  return std::exchange(waiting_, {});
}

}  // namespace kindred
