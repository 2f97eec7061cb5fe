#include "resp/failure_text.h"

#include "base/bytes.h"
#include "fmt/format.h"

namespace kindred {

namespace {

constexpr std::string_view kNothingWasDone = "; nothing was done";
constexpr std::string_view kFailureAttributeHead = "|1\r\n+failure\r\n$6\r\n";

std::string QuorumText(const Failure& failure, std::string_view cause) {
  return fmt::format("NOQUORUM {}{}",
                     failure.spans_sites ? "this command needs a majority across all sites: " : "",
                     cause);
}

std::string AnswersText(const Failure& failure) {
  // A holder of a read lease is missing, or a replica that the data is moving to.
  if (failure.got >= failure.need) return "not all required replicas answered";
  return fmt::format("{} of {} replicas answered", failure.got, failure.need);
}

std::string ReasonText(const Failure& failure) {
  switch (failure.reason) {
    case FailureReason::kNoQuorum:
      return QuorumText(failure, AnswersText(failure));
    case FailureReason::kReadTimeout:
    case FailureReason::kWriteTimeout:
      return QuorumText(failure, AnswersText(failure) + " in time");
    case FailureReason::kReplyLost:
      return QuorumText(failure, "the reply was lost in a failover");
    case FailureReason::kDiskTimeout:
      return QuorumText(failure, "the disk has not answered in time");
    case FailureReason::kInDoubt:
      return QuorumText(failure, "a key is locked by a transaction in doubt");
    case FailureReason::kBadAnswer:
      return "ERR another node's answer is not understood";
    case FailureReason::kQueueFull:
      return "TRYAGAIN too many commands wait for this key";
    case FailureReason::kTopologyChanging:
      return "TRYAGAIN the cluster is being changed";
    case FailureReason::kContended:
      return "TRYAGAIN the keys change all the time";
    case FailureReason::kSourceChanging:
      return "TRYAGAIN the keys change while the collection is copied";
    case FailureReason::kNoWaitAbort:
      return "TRYAGAIN it has given way";
    case FailureReason::kClockAhead:
      return "TRYAGAIN times are too far ahead";
    case FailureReason::kDiskFailed:
      return "MISCONF the disk refuses writes";
    case FailureReason::kDiskFull:
      return "MISCONF the disk is full and takes only deletions";
    case FailureReason::kNone:
    case FailureReason::kRejected:
    case FailureReason::kLacksHistory:
    case FailureReason::kNeedsAllSites:
      break;
  }
  return "ERR the request was refused";
}

std::string_view OutcomeText(const Failure& failure) {
  if (failure.reason == FailureReason::kReadTimeout ||
      failure.reason == FailureReason::kNoWaitAbort)
    return {};
  if (failure.reason == FailureReason::kBadAnswer) return "; a write may still take effect";
  return failure.is_unknown() ? "; the write may still take effect" : kNothingWasDone;
}

}  // namespace

std::string FailureText(const Failure& failure) {
  return ReasonText(failure).append(OutcomeText(failure));
}

std::string FailureReply(const Failure& failure) { return "-" + FailureText(failure) + "\r\n"; }

std::string RefusalText(const Failure& failure) {
  return ReasonText(failure).append(kNothingWasDone);
}

std::string FailureAttribute(const Failure& failure) {
  std::string bytes(kFailureAttributeHead);
  ByteWriter out(&bytes);
  out.U8(static_cast<uint8_t>(failure.reason));
  out.U16(failure.got);
  out.U16(failure.need);
  out.U8(failure.spans_sites ? 1 : 0);
  out.Raw("\r\n");
  return bytes;
}

Failure TakeFailureAttribute(std::string_view* reply) {
  if (!reply->starts_with(kFailureAttributeHead)) return {};
  ByteReader in(reply->substr(kFailureAttributeHead.size()));
  const Failure failure{static_cast<FailureReason>(in.U8()), in.U16(), in.U16(), in.U8() != 0};
  in.Raw(2);
  *reply = in.Raw(in.remaining());
  return failure;
}

}  // namespace kindred
