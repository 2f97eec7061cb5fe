#include "base/failure.h"

namespace kindred {

namespace {

enum class FailureCause : uint8_t { kQuorum, kPassing, kLasting };

struct FailureTraits {
  FailureOutcome outcome;
  FailureCause cause;
};

FailureTraits TraitsOf(FailureReason reason) {
  switch (reason) {
    case FailureReason::kNoQuorum:
    case FailureReason::kReadTimeout:
    case FailureReason::kInDoubt:
      return {FailureOutcome::kRefused, FailureCause::kQuorum};
    case FailureReason::kWriteTimeout:
    case FailureReason::kReplyLost:
    case FailureReason::kDiskTimeout:
      return {FailureOutcome::kUnknown, FailureCause::kQuorum};
    case FailureReason::kBadAnswer:
      return {FailureOutcome::kUnknown, FailureCause::kLasting};
    case FailureReason::kQueueFull:
    case FailureReason::kTopologyChanging:
    case FailureReason::kContended:
    case FailureReason::kSourceChanging:
    case FailureReason::kNoWaitAbort:
    case FailureReason::kClockAhead:
    case FailureReason::kLacksHistory:
    case FailureReason::kNeedsAllSites:
      return {FailureOutcome::kRefused, FailureCause::kPassing};
    case FailureReason::kNone:
    case FailureReason::kRejected:
    case FailureReason::kDiskFailed:
    case FailureReason::kDiskFull:
      break;
  }
  return {FailureOutcome::kRefused, FailureCause::kLasting};
}

}  // namespace

FailureOutcome Failure::outcome() const { return TraitsOf(reason).outcome; }
bool Failure::lacks_quorum() const { return TraitsOf(reason).cause == FailureCause::kQuorum; }
bool Failure::is_transient() const { return TraitsOf(reason).cause != FailureCause::kLasting; }

}  // namespace kindred
