#include "request/turn.h"

#include "message/frame_entries.h"

namespace kindred {

void Turn::SendFrame(Peer to, uint32_t lane, Message frame) const {
  if (view->peer_version() >= kFramesVersion)
    return out->sends.push_back({to, lane, std::move(frame)});
  for (Message& entry : Unframe(frame)) out->sends.push_back({to, lane, std::move(entry)});
}

void Turn::RunOn(uint32_t its_loop, std::function<void(const Turn&)> run) const {
  its_loop == loop ? run(*this) : out->posts.push_back({its_loop, std::move(run)});
}

}  // namespace kindred
