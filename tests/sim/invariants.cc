#include "tests/sim/invariants.h"

#include <algorithm>
#include <mutex>
#include <string_view>
#include <utility>

#include "absl/strings/escaping.h"
#include "absl/strings/str_split.h"
#include "fmt/format.h"
#include "replica/stored_entries.h"
#include "request/decision_key.h"
#include "request/locate.h"
#include "store/keys.h"
#include "tests/sim/transactions.h"

namespace kindred {
namespace {

constexpr uint64_t kMonitorTickUs = 20'000;
// It only grows, so its value tells which writes a copy has.
constexpr char kMonitoredCounter[] = "c0";

bool IsDoneBefore(const Op& op, uint64_t time_us) {
  return op.outcome == OpOutcome::kDone && op.end < time_us;
}

int64_t CountBefore(const std::vector<Op>& history, uint64_t time_us) {
  int64_t count = 0;
  for (const Op& op : history) {
    if (op.key == kMonitoredCounter && op.kind == OpKind::kIncr && IsDoneBefore(op, time_us))
      count = std::max<int64_t>(count, std::stoll(op.value.value_or("0")));
  }
  return count;
}

// Whether a write had completed that began after that of the value read. Values are unique.
bool HasReadOverwritten(const std::vector<Op>& history, const Op& read) {
  if (read.key == kMonitoredCounter)
    return std::stoll(read.value.value_or("0")) < CountBefore(history, read.start);
  const auto is_set = [&](const Op& op) {
    return op.key == read.key && (op.kind == OpKind::kWrite || op.kind == OpKind::kGetSet);
  };
  const auto source = std::ranges::find_if(
      history, [&](const Op& op) { return is_set(op) && op.arg == read.value; });
  return source != history.end() && std::ranges::any_of(history, [&](const Op& op) {
           return is_set(op) && IsDoneBefore(*source, op.start) && IsDoneBefore(op, read.start);
         });
}

uint64_t LatestTimeIn(const Record& record) {
  uint64_t time = 0;
  for (const Dot& dot : record.context) time = std::max(time, dot.time);
  return time;
}

bool HasValueDeletedBy(const Record& record, const Record& tombstone) {
  return std::ranges::any_of(record.versions, [&](const Version& version) {
    return version.kind != Kind::kTombstone && tombstone.context.Covers(version.dot) &&
           std::ranges::count(tombstone.versions, version.dot, &Version::dot) == 0;
  });
}

bool HasHintUpTo(MemoryStore& disk, const std::string& record_key, uint64_t time) {
  const Page hints = disk.Scan({Column::kHints, {}, {}, SIZE_MAX, SIZE_MAX});
  return std::ranges::any_of(hints, [&](const Entry& hint) {
    return hint.key.ends_with(record_key) && LatestTimeIn(Hints::DecodeEntry(hint).second) <= time;
  });
}

std::string PrintableKey(const std::string& record_key) {
  return absl::CHexEscape(record_key.substr(kRecordKeyPrefixBytes));
}

}  // namespace

InvariantMonitor::InvariantMonitor(World& world, const std::vector<Op>& history)
    : world_(world), history_(history) {
  world.on_message = [this, earlier = std::move(world.on_message)](const Message& message) {
    if (earlier) earlier(message);
    OnMessage(message);
  };
  OnTick();
}

BrokenInvariants InvariantMonitor::Finish() {
  for (const Op& op : history_) {
    // Every message takes time, so this read has asked no other node.
    if (op.kind == OpKind::kRead && op.outcome == OpOutcome::kDone && op.end == op.start)
      CheckLeaseRead(op);
  }
  return broken_;
}

void InvariantMonitor::OnMessage(const Message& message) {
  if (const auto* verdict = message.GetIf<Verdict>(); verdict != nullptr && verdict->done)
    committed_.insert(verdict->decision);
  const auto* settle = message.GetIf<Settle>();
  if (settle == nullptr) return;
  for (size_t node = 0; node < world_.size(); ++node) {
    if (!world_.node(node).up()) continue;
    const auto view = world_.node(node).shared().cluster().view();
    if (view->is_alone() || view->dealt_epoch() != settle->of_epoch) continue;
    for (const SettleAsk::Item& item : settle->items) CheckTombstone(item, *view);
    return;
  }
}

void InvariantMonitor::OnTick() {
  for (size_t node = 0; node < world_.size(); ++node) {
    if (!world_.node(node).up()) continue;
    if (world_.groups()) CheckRunOnce(node);
    if (!committed_.empty()) CheckCommitRecords(node);
    CheckNewReplica(node);
  }
  world_.After(kMonitorTickUs, [this] { OnTick(); });
}

void InvariantMonitor::CheckLeaseRead(const Op& read) {
  if (!HasReadOverwritten(history_, read)) return;
  broken_.try_emplace(Invariant::kLeaseReads,
                      fmt::format("a lease read of {} is stale: {}", read.key, ToString(read)));
}

// Each APPEND has its own token, so a value lists the requests of its ancestors.
void InvariantMonitor::CheckRunOnce(size_t node) {
  const auto view = world_.node(node).shared().cluster().view();
  for (const std::string& key : Transactions::Keys()) {
    std::string record_key;
    LocateKey(view->topology(), world_.NameOf(key), 0, &record_key);
    const Record record = SyncedRecord(node, record_key);
    for (const Version& version : record.versions) {
      const std::string value = version.payload;
      std::vector<std::string> tokens = absl::StrSplit(value, ',');
      std::ranges::sort(tokens);
      if (std::ranges::adjacent_find(tokens) != tokens.end())
        Fail(Invariant::kRetries, node, "stores one request twice: " + value);
    }
  }
}

// A share that has been applied elsewhere needs no commit record. It may have arrived late.
void InvariantMonitor::CheckCommitRecords(size_t node) {
  std::vector<UndecidedGroup> shares;
  Stripes& stripes = world_.node(node).shared().stripes();
  for (uint32_t index = 0; index < stripes.size(); ++index) {
    const std::lock_guard lock(stripes[index].mutex());
    for (const UndecidedGroup& group : stripes[index].undecided().All()) {
      if (committed_.contains(group->decision)) shares.push_back(group);
    }
  }
  for (const UndecidedGroup& share : shares) {
    if (IsCommitStored(share->decision)) continue;
    for (const Guarded::Item& write : share->items) {
      if (!write.is_marker() && !MayBeApplied(write))
        Fail(Invariant::kCommitRecords, node,
             "needs a removed commit record for " + PrintableKey(write.key));
    }
  }
}

// A new replica has to fetch all that was acknowledged before it knew that it is one.
void InvariantMonitor::CheckNewReplica(size_t node) {
  const auto view = world_.node(node).shared().cluster().view();
  std::string record_key;
  const ReplicaSet& replicas =
      view->ReplicasOf(LocateKey(view->topology(), kMonitoredCounter, 0, &record_key));
  const std::string& id = world_.node(node).id();
  if (view->is_alone() || !replicas.Has(kSelf)) {
    outsiders_[id] = {view->is_alone() ? 0 : view->epoch(), world_.now_us()};
    return;
  }
  const auto was = outsiders_.find(id);
  // A crash can take a former replica back to an earlier epoch.
  if (was == outsiders_.end() || !replicas.Counts(kSelf) || view->epoch() <= was->second.epoch)
    return;
  const int64_t acknowledged = CountBefore(history_, was->second.seen_us);
  outsiders_.erase(was);
  const Record record = SyncedRecord(node, record_key);
  const Version* const newest = NewestLive(record, 0);
  const int64_t stored = newest == nullptr ? 0 : std::stoll(newest->payload);
  if (stored < acknowledged)
    Fail(Invariant::kNewReplicas, node,
         fmt::format("counts as a replica with {} of {} increments", stored, acknowledged));
}

// The primary tells the replicas to remove it. Some may have done so in an earlier round, and the
// key may have been written again.
void InvariantMonitor::CheckTombstone(const SettleAsk::Item& item, const ClusterView& view) {
  std::map<size_t, Record> copies;  // by node
  std::vector<size_t> members;
  const auto& nodes = view.topology().nodes();
  for (size_t node = 0; node < world_.size(); ++node) {
    const auto member = std::ranges::find(nodes, world_.node(node).id(), &NodeInfo::id);
    if (member == nodes.end()) continue;
    members.push_back(node);
    const Peer peer = view.PeerOfNode(static_cast<size_t>(member - nodes.begin()));
    if (view.ReplicasOf(view.VnodeOfRecordKey(item.key)).Has(peer))
      copies[node] = SyncedRecord(node, item.key);
  }
  const auto found = std::ranges::find_if(
      copies, [&](const auto& copy) { return copy.second.Digest() == item.digest; });
  if (found == copies.end() || !Settled(found->second).empty()) return;
  const Record& tombstone = found->second;
  for (const size_t node : members) {
    if (HasValueDeletedBy(copies[node], tombstone))
      Fail(Invariant::kTombstones, node,
           "lacks the removed tombstone of " + PrintableKey(item.key));
    if (HasHintUpTo(world_.node(node).store(), item.key, LatestTimeIn(tombstone)))
      Fail(Invariant::kTombstones, node, "has a hint for the removed " + PrintableKey(item.key));
  }
}

bool InvariantMonitor::IsCommitStored(const std::string& decision) {
  for (size_t node = 0; node < world_.size(); ++node) {
    const Record record = SyncedRecord(node, decision);
    const Version* const newest = NewestLive(record, 0);
    if (newest != nullptr && SaysDone(newest->payload)) return true;
  }
  return false;
}

// Some node has it or a later version, or has removed a version that late.
bool InvariantMonitor::MayBeApplied(const Guarded::Item& write) {
  for (size_t node = 0; node < world_.size(); ++node) {
    if (LatestTimeIn(SyncedRecord(node, write.key)) >= write.dot.time) return true;
    if (!world_.node(node).up()) continue;
    Shared& shared = world_.node(node).shared();
    Stripe& stripe = shared.stripes().OfVnode(shared.cluster().view()->VnodeOfRecordKey(write.key));
    const std::lock_guard lock(stripe.mutex());
    if (stripe.ForgottenUpTo(write.key) >= write.dot.time) return true;
  }
  return false;
}

Record InvariantMonitor::SyncedRecord(size_t node, const std::string& record_key) {
  std::string bytes;
  world_.node(node).store().Load(Column::kRecords, record_key, &bytes);
  return DecodeStoredRecord(bytes).value_or(Record());
}

void InvariantMonitor::Fail(Invariant invariant, size_t node, const std::string& what) {
  broken_.try_emplace(invariant, fmt::format("at {} us, node {} {}", world_.now_us(), node, what));
}

}  // namespace kindred
