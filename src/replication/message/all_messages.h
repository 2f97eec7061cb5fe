// The list of all message types, for the sources that handle each of them: the codec, validation
// and dispatch. No other header includes this one, except the codec's own.
#ifndef KINDRED_MESSAGE_ALL_MESSAGES_H_
#define KINDRED_MESSAGE_ALL_MESSAGES_H_

#include <cstddef>
#include <cstdlib>

#include "message/broadcast_messages.h"
#include "message/channel_messages.h"
#include "message/disaster_messages.h"
#include "message/forward_messages.h"
#include "message/frame_messages.h"
#include "message/gossip_messages.h"
#include "message/hold_messages.h"
#include "message/keyspace_messages.h"
#include "message/message.h"
#include "message/range_messages.h"
#include "message/record_messages.h"
#include "message/repair_messages.h"
#include "message/retry_messages.h"
#include "message/search_messages.h"
#include "message/snapshot_messages.h"
#include "message/topology_messages.h"

// A macro, because a template over so many types is slow to compile and has huge symbol names.
// clang-format off
#define KINDRED_FOR_EACH_MESSAGE(X) \
  X(Ask) X(Tell) X(Prepare) X(Prepared) X(Guarded) X(Replicate) X(Ack) X(Nack) X(Forward) \
  X(Forwarded) X(ScanAsk) X(ScanTell) X(CountAsk) X(CountTell) X(Flush) X(Flushed) X(Heartbeat) \
  X(HeartbeatSeen) X(DecidedNews) X(TopologyAsk) X(TopologyTell) X(JoinAsk) X(JoinTell) \
  X(Freeze) X(Frozen) X(Install) X(Installed) X(RosterAsk) X(RosterTell) X(LeaseAsk) X(Lease) \
  X(GroupDecided) X(DigestAsk) X(DigestTell) X(RangeAsk) X(RangeTell) X(SettleAsk) X(SettleTell) \
  X(Settle) X(Audience) X(AudienceSeen) X(Publish) X(Published) X(ScriptNews) X(ScriptNewsHeard) \
  X(KeysChanged) X(UseAsk) X(UseTell) X(FoundAsk) X(FoundTell) X(Verdict) X(ChangeAsk) X(Filled) \
  X(Hint) X(GossipAsk) X(GossipTell) X(CleanAsk) X(CleanTell) X(LinkReport) X(Relayed<Forward>) \
  X(Relayed<Verdict>) X(CatchingUp) X(RemovalVote) X(StepAsk) X(StepTell) \
  X(Retired<65>) X(Retired<66>) \
  X(ReportAsk) X(ReportTell) X(SnapshotFreeze) X(SnapshotRead) X(SnapshotTell) X(SnapshotKeep) \
  X(ClusterVersion) X(GroupAsk) X(GroupTell) X(HistoryAsk) X(HistoryTell) X(RangeRead) \
  X(RangeFrame) X(MarkNews) X(SuccessorAsk) X(SuccessorTell) X(GiveUpAsk) X(GiveUpTell) \
  X(ForwardFailed) X(ChangeFailed) X(ForwardFrame) X(ReplyFrame) X(WriteFrame) X(AckFrame) \
  X(HoldersAsk) X(HoldersTell) X(SearchAsk) X(SearchTell) X(StampAsk) X(StampTell) \
  X(IndexerNews) X(VerdictFrame) X(AskFrame) X(TellFrame) X(DiskTrouble) X(HoldAsk) X(HoldTell) \
  X(GarbageNews)
// clang-format on

namespace kindred {

// Their numbers are 0 to kMessageTypes - 1.
inline constexpr size_t kMessageTypes = 105;

// Calls `visitor` with the struct that `message` holds.
template <typename Visitor, typename MessageRef>
decltype(auto) Visit(Visitor&& visitor, MessageRef&& message) {
  switch (message.type()) {
#define KINDRED_VISIT(M) \
  case kMessageType<M>:  \
    return visitor(*message.template GetIf<M>());
    KINDRED_FOR_EACH_MESSAGE(KINDRED_VISIT)
#undef KINDRED_VISIT
  }
  std::abort();  // a type that the list lacks
}

}  // namespace kindred

#endif  // KINDRED_MESSAGE_ALL_MESSAGES_H_
