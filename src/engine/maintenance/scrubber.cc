#include "maintenance/scrubber.h"

#include <memory>
#include <utility>

namespace kindred {
namespace {

// The store is unhealthy only while its reads go on failing.
constexpr uint64_t kVerifyAgainMs = 1000;

}  // namespace

Scrubber::Scrubber(const Deps& deps) : deps_(deps) {}

void Scrubber::WantAll(uint32_t vnodes) {
  for (uint32_t vnode = 0; vnode < vnodes; ++vnode) wanted_.insert(vnode);
}

void Scrubber::OnTick(const Turn& turn) {
  WantWhatIsDue(turn);
  if (wanted_.empty() || is_verifying_ || has_verified_ || turn.now_ms < rest_until_ms_) return;
  if (!vnode_.has_value()) vnode_ = *wanted_.begin();
  VerifyNextFile(turn);
}

// Each node is at another place of the ring, by the half of its actor that names it.
void Scrubber::WantWhatIsDue(const Turn& turn) {
  const uint64_t interval_ms = deps_.settings.scrub_ms;
  if (interval_ms == 0 || !deps_.clock.knows_time()) return;
  const uint32_t vnodes = turn.topology().vnode_count();
  const uint64_t step = turn.time_ms % interval_ms * vnodes / interval_ms;
  const auto due = static_cast<uint32_t>((step + (deps_.clock.actor() >> 32)) % vnodes);
  // A clock that is set back by a little must not make all the others due.
  const uint32_t passed = (due + vnodes - due_.value_or(due) % vnodes) % vnodes;
  for (uint32_t i = 0; i < passed && passed <= (vnodes + 1) / 2; ++i)
    wanted_.insert((due + vnodes - i) % vnodes);
  due_ = due;
}

void Scrubber::VerifyNextFile(const Turn& turn) {
  is_verifying_ = true;
  const auto file = std::make_shared<std::optional<VerifiedFile>>();
  const auto verify = [&store = deps_.store, file, share = *vnode_,
                       shares = turn.topology().vnode_count(),
                       after = file_] { *file = store.VerifyFile(share, shares, after); };
  const auto go_on = [this, file](const Turn& then) {
    is_verifying_ = false;
    if (!file->has_value()) {
      rest_until_ms_ = then.now_ms + kVerifyAgainMs;
      return;
    }
    file_ = (*file)->number;
    has_verified_ = file_ == 0;
    if (has_verified_) return;
    deps_.counters.NoteScrubbed((*file)->bytes);
    rest_until_ms_ = then.now_ms + deps_.pacer.RestMs(0, (*file)->bytes);
  };
  deps_.waits.UntilComputed(verify, go_on, turn);
}

std::optional<uint32_t> Scrubber::TakeVnode() {
  if (!std::exchange(has_verified_, false)) return {};
  wanted_.erase(*vnode_);
  return std::exchange(vnode_, std::nullopt);
}

}  // namespace kindred
