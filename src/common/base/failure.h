// Why the cluster could not serve a request, and whether a write may take effect all the same.
// Whatever retries, splits, waits or chooses an HTTP status decides by this value. Its text is for
// clients only (resp/failure_text.h).
//
// An error that a command's handler gives, such as WRONGTYPE, is no failure: the command has run,
// and that is its reply.
//
// A plain value.
#ifndef KINDRED_BASE_FAILURE_H_
#define KINDRED_BASE_FAILURE_H_

#include <cstdint>

namespace kindred {

// The numbers are sent between nodes, so a new reason goes to the end.
enum class FailureReason : uint8_t {
  kNone,
  kRejected,  // for a cause that no retry helps; the reply names it
  kNoQuorum,
  kReadTimeout,
  kWriteTimeout,
  kReplyLost,  // in a failover, with the completion record
  kDiskTimeout,
  kBadAnswer,  // from a peer
  kQueueFull,  // of a key
  kTopologyChanging,
  kContended,
  kSourceChanging,  // of a staged copy
  kNoWaitAbort,     // to another transaction
  kClockAhead,
  kDiskFailed,
  kDiskFull,
  // A primary returns a request with these. The coordinator sends it again, and no client sees
  // them.
  kLacksHistory,   // it cannot tell yet whether an earlier attempt has run
  kNeedsAllSites,  // a write at LOCAL_QUORUM needs a majority of all replicas

  kInDoubt,  // a transaction has the key, and its commit record has no majority
  kLast = kInDoubt,
};

enum class FailureOutcome : uint8_t {
  kRefused,  // nothing was done, or will be
  kUnknown,  // a write may still take effect
};

struct Failure {
  // Only `got` of the `need` replicas have answered.
  static Failure NoQuorum(int got, int need) {
    return Counted(FailureReason::kNoQuorum, got, need);
  }
  static Failure ReadTimeout(int got, int need) {
    return Counted(FailureReason::kReadTimeout, got, need);
  }
  static Failure WriteTimeout(int got, int need) {
    return Counted(FailureReason::kWriteTimeout, got, need);
  }
  static Failure Counted(FailureReason reason, int got, int need) {
    return {reason, static_cast<uint16_t>(got), static_cast<uint16_t>(need)};
  }

  explicit operator bool() const { return reason != FailureReason::kNone; }
  bool operator==(const Failure&) const = default;

  // REQUIRES: there is a failure
  FailureOutcome outcome() const;
  bool is_refused() const { return *this && outcome() == FailureOutcome::kRefused; }
  bool is_unknown() const { return *this && outcome() == FailureOutcome::kUnknown; }
  // Replicas or disks have not answered.
  bool lacks_quorum() const;
  // That, or something else that passes by itself.
  bool is_transient() const;

  FailureReason reason = FailureReason::kNone;
  uint16_t got = 0;
  uint16_t need = 0;
  bool spans_sites = false;  // LOCAL_QUORUM was asked for, but the command needs more
  uint64_t epoch =
      0;  // of a node that returns a request, if it does not hold the key by that epoch
};

}  // namespace kindred

#endif  // KINDRED_BASE_FAILURE_H_
