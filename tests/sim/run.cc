#include "tests/sim/run.h"

#include <algorithm>
#include <map>
#include <optional>
#include <vector>

#include "base/bytes.h"
#include "causal/record.h"
#include "replica/stored_entries.h"
#include "request/locate.h"
#include "store/header.h"
#include "tests/sim/lincheck.h"
#include "tests/sim/rest.h"
#include "tests/sim/workload.h"

namespace kindred {
namespace {

constexpr uint64_t kFaultsUs = 1'500'000;
constexpr uint64_t kSettleUs = 1'000'000;
constexpr uint64_t kDrainUsMax = 10'000'000;
constexpr uint64_t kNoProgressUsMax = 2'000'000;
constexpr int kReadRoundsMax = 12;
constexpr int kFillRoundsMax = 12;
constexpr int kSweepsMax = 10;
constexpr uint64_t kSearchStepsMax = 3'000'000;
constexpr uint64_t kOrderGuessesMax = 5000;

// What the replicas of a key hold differs, or nothing.
std::string Differs(World& world, const std::string& name, std::string* bytes) {
  const std::string key = world.NameOf(name);
  size_t member = 0;
  while (!world.can_serve_clients(member)) ++member;
  const ClusterView& view = world.node(member).node().view();
  std::string record_key;
  const uint32_t vnode =
      LocateKey(world.node(member).node().view().topology(), key, 0, &record_key);
  std::vector<std::string> stored;
  for (uint16_t node : view.topology().ReplicasOf(vnode)) {
    const std::string& id = view.topology().nodes()[node].id;
    for (size_t i = 0; i < world.size(); ++i) {
      if (world.node(i).id() != id) continue;
      if (!world.node(i).up()) return "a replica of " + key + " has left, which not all have heard";
      stored.push_back(world.node(i).StoredRecord(key));
    }
  }
  *bytes = stored[0];
  for (const std::string& other : stored) {
    if (other != stored[0]) return "the replicas of " + key + " did not converge";
  }
  return {};
}

std::vector<std::string> LiveValues(const std::string& bytes) {
  std::vector<std::string> values;
  Record record;
  ByteReader in(bytes);
  if (bytes.empty() || !Record::Decode(in, &record)) return values;
  for (const Version& version : record.versions) {
    if (version.kind != Kind::kTombstone) values.push_back(version.payload);
  }
  return values;
}

// What plain clients see.
std::optional<std::string> ValueOf(const std::string& bytes) {
  Record record;
  ByteReader in(bytes);
  const bool decoded = !bytes.empty() && Record::Decode(in, &record);
  const Version* newest = decoded ? NewestLive(record, 0) : nullptr;
  return newest != nullptr ? std::optional(newest->payload) : std::nullopt;
}

std::string KeptHints(World& world) {
  for (size_t i = 0; i < world.size(); ++i) {
    if (world.node(i).up() && !world.node(i).shared().hints().IsEmpty()) {
      return "node " + std::to_string(i) + " still keeps hints";
    }
  }
  return {};
}

// Floors advance: what has died while a replica was away is found by the comparison after that.
std::string KeptTombstone(World& world, const std::map<std::string, std::string>& stored) {
  if (!world.settling() || !world.healing()) return {};
  for (const auto& [key, bytes] : stored) {
    if (!bytes.empty() && LiveValues(bytes).empty()) return "the tombstone of " + key + " stays";
  }
  return {};
}

std::string WrongHeader(World& world) {
  for (size_t i = 0; i < world.size(); ++i) {
    MemoryStore& store = world.node(i).store();
    size_t headers = 0;
    for (const auto& [key, value] : store.Scan({Column::kRecords, {}, {}, SIZE_MAX, SIZE_MAX})) {
      headers += HasHeader(value) ? 1 : 0;
      if (!DecodeStoredRecord(value).has_value())
        return "node " + std::to_string(i) + " has a header that disagrees with its body";
    }
    if (store.Scan({Column::kBodies, {}, {}, SIZE_MAX, SIZE_MAX}).size() != headers)
      return "node " + std::to_string(i) + " has a body without a header";
  }
  return {};
}

// What a node would take for its digests after a crash has to be what it holds.
std::string WrongDigest(World& world) {
  for (size_t i = 0; i < world.size(); ++i) {
    TestNode& node = world.node(i);
    if (!node.up()) continue;
    if (node.shared().counters().wrong_digests() > 0)
      return "scrubbing has found a wrong digest at node " + std::to_string(i);
    node.store().Sync();
    std::map<uint16_t, uint64_t> sums;
    for (const Entry& entry : node.store().Scan({Column::kRecords, {}, {}, SIZE_MAX, SIZE_MAX})) {
      const uint64_t flushed = node.shared().flushes().flushed(DbOf(entry.key));
      sums[SplitRecordKey(entry.key)->slot] +=
          HashOf(entry.key, DropUpTo(RecordOfEntry(entry), flushed));
    }
    for (const DigestChange& digest : node.store().LoadDigests()) {
      const auto found = sums.find(digest.slot);
      if (digest.sum == (found == sums.end() ? 0 : found->second)) continue;
      return "node " + std::to_string(i) + " has stored a wrong digest of slot " +
             std::to_string(digest.slot);
    }
  }
  return {};
}

uint64_t FilledKeys(World& world) {
  uint64_t keys = 0;
  for (size_t i = 0; i < world.size(); ++i) {
    if (world.node(i).up()) keys += world.node(i).shared().counters().filled_keys();
  }
  return keys;
}

// Reads everything at all replicas until they are equal, or waits until they have mended
// themselves; and until nothing is under way any more. Rounds in which a node's filling advances
// come on top: some worlds send one entry in a frame, and wait a round trip for each.
std::string Converge(World& world, Workload& workload, std::map<std::string, std::string>* stored) {
  std::string differs;
  int fill_rounds = 0;
  for (int round = 0; round < kReadRoundsMax + std::min(fill_rounds, kFillRoundsMax); ++round) {
    const uint64_t filled = FilledKeys(world);
    size_t node = world.random().Below(world.size());
    while (!world.can_serve_clients(node)) node = (node + 1) % world.size();
    if (!world.healing()) workload.ReadEverything(node, true);
    world.RunUntil(world.now_us() + 400'000);
    if (FilledKeys(world) > filled) ++fill_rounds;
    differs.clear();
    for (const std::string& key : workload.Keys()) {
      const std::string wrong = Differs(world, key, &(*stored)[key]);
      if (!wrong.empty()) differs = wrong;
    }
    const bool is_over =
        !world.is_moving() && KeptHints(world).empty() && KeptTombstone(world, *stored).empty();
    if (differs.empty() && is_over && round >= 2) return {};
  }
  return differs;
}

// Transactions on hot keys wait in queues, which clients that do not wait may have filled. And
// requests go on beyond their first deadline.
void DrainQueues(World& world, const Workload& workload) {
  const uint64_t until_us = world.now_us() + kDrainUsMax;
  uint64_t progress_us = world.now_us();
  while (workload.open() > 0 && world.now_us() < until_us &&
         world.now_us() < progress_us + kNoProgressUsMax) {
    const auto open = workload.open();
    world.RunUntil(world.now_us() + 100'000);
    if (workload.open() < open) progress_us = world.now_us();
  }
}

// What the periodic comparison would do. It finds tombstones whose collection was put off.
void CompareAll(World& world) {
  for (size_t i = 0; i < world.size(); ++i) {
    if (world.node(i).up()) world.node(i).shared().requested_repair().Request();
  }
}

std::string CheckCounter(const std::vector<Op>& history, const std::string& bytes) {
  int64_t acknowledged = 0, unknown = 0;
  for (const Op& op : history) {
    if (op.kind != OpKind::kIncr) continue;
    acknowledged += op.outcome == OpOutcome::kDone;
    unknown += op.outcome == OpOutcome::kUnknown;
  }
  const auto values = LiveValues(bytes);
  const int64_t counter = values.empty() ? 0 : std::stoll(values[0]);
  if (acknowledged <= counter && counter <= acknowledged + unknown) return {};
  return "the counter is " + std::to_string(counter) + ", acknowledged " +
         std::to_string(acknowledged) + ", unknown " + std::to_string(unknown);
}

void Note(const Finding& finding, const std::string& property, RunResult* result) {
  if (finding.verdict == Judgement::kLinearizable) return;
  std::string& first = finding.verdict == Judgement::kNot ? result->violation : result->undecided;
  if (first.empty()) first = property + ": " + finding.details;
}

void CheckTransactions(Workload& workload, RunResult* result) {
  const Finding order = CheckSerializability(workload.transactions().history(), kOrderGuessesMax);
  Note(order, "serializability of transactions", result);
  if (order.verdict == Judgement::kNot) result->broken[Invariant::kUnchangedReads] = order.details;
  const std::string& torn = workload.groups().torn();
  if (!torn.empty()) result->broken[Invariant::kWholeGroups] = torn;
}

}  // namespace

// What would have come to an end by now, if no node waited for anything. Whoever has heard of times
// that are far ahead stands aside until they come, and keeps its hints; who has lost a disk is
// filled only then. `differs`: see Converge.
std::string WhatGoesOn(World& world, const std::string& differs) {
  const bool waits = world.has_nodes_aside();
  if (waits && world.lost_disks()) return {};
  if (world.is_moving()) return "a move does not end";
  const std::string kept = waits ? std::string() : KeptHints(world);
  return kept.empty() ? differs : kept;
}

std::string RunResult::Failure() const {
  if (!violation.empty() || broken.empty()) return violation;
  const auto& [invariant, what] = *broken.begin();
  return "invariant " + std::to_string(static_cast<int>(invariant)) + ": " + what;
}

RunResult RunSeed(uint64_t seed, const WorldOptions& options) {
  RunResult result;
  World world(seed, options);
  Workload workload(world, 6);
  InvariantMonitor monitor(world, workload.history());
  world.RunUntil(kFaultsUs);
  workload.Stop();
  world.Heal();
  // With sites a start waits for longer leases, and requests have more time.
  world.RunUntil(kFaultsUs + (world.sites() ? 3 : 1) * kSettleUs);
  DrainQueues(world, workload);
  std::map<std::string, std::string> stored;
  std::string differs = Converge(world, workload, &stored);
  const auto value_of = [&](const std::string& key) { return ValueOf(stored[key]); };
  // What has times that are far ahead is copied only when they have come. Until then, a key with
  // one replica that stands aside and one that is being filled may be on the third alone.
  const bool is_awaited = !world.lost_disks() || !workload.hinted_writes().Wrong(value_of).empty();
  if (!differs.empty() && is_awaited && world.has_nodes_aside()) {
    world.RunUntil(world.now_us() + World::kClockAheadMaxMs * 1000);
    differs = Converge(world, workload, &stored);
  }
  // A tombstone waits for groups that write its key, and these go when all their keys are in
  // memory.
  for (int i = 0; i < kSweepsMax && !KeptTombstone(world, stored).empty(); ++i) {
    if (world.known_misses() && !differs.empty()) break;
    if (world.known_misses()) CompareAll(world);
    if (!world.has_nodes_aside()) differs = Converge(world, workload, &stored);
  }
  DrainQueues(world, workload);
  if (world.collections()) workload.collections().Finish();
  result.trace_hash = world.trace_hash();
  result.answered = workload.answered();
  result.writes = workload.done_writes();
  result.hinted = workload.hinted_writes().hinted();
  result.broken = monitor.Finish();

  std::map<std::string, std::vector<Op>> by_key;
  for (const Op& op : workload.history()) by_key[op.key].push_back(op);
  for (const Op& op : workload.pipelines().history()) by_key[op.key].push_back(op);
  for (const Op& op : workload.collections().history()) by_key[op.key].push_back(op);
  for (const Op& op : workload.collections().documents().history()) by_key[op.key].push_back(op);
  for (const Op& op : workload.user_changes().history()) by_key[op.key].push_back(op);
  for (const auto& [key, ops] : by_key) {
    if (key.front() == 'm' || key.front() == 'h') continue;  // unguarded writes: no register
    Note(CheckKey(ops, kSearchStepsMax), "linearizability of " + key, &result);
  }
  CheckTransactions(workload, &result);
  if (!result.violation.empty()) return result;
  for (const std::string& wrong :
       {workload.wrong(),
        workload.collections().Wrong(),
        world.refused(),
        CheckCounter(by_key["c0"], stored["c0"]),
        workload.siblings().OnEnd("s0", LiveValues(stored["s0"])),
        workload.siblings().OnEnd("s1", LiveValues(stored["s1"])),
        workload.flushes().Wrong(),
        WhatGoesOn(world, differs),
        workload.hinted_writes().Wrong(value_of),
        world.has_nodes_aside() ? std::string() : KeptTombstone(world, stored),
        workload.groups().Wrong(),
        workload.pipelines().Wrong(),
        workload.batches().Wrong(),
        workload.locks().Wrong(),
        workload.local_keys().Wrong(LiveValues(stored[LocalKeys::Keys().front()])),
        workload.user_changes().Wrong(),
        WrongHeader(world),
        WrongDigest(world),
        world.refused_link(),
        world.split_epoch(),
        workload.open() == 0 ? std::string() : "a request was never answered"}) {
    if (!wrong.empty() && result.violation.empty()) result.violation = wrong;
  }
  if (result.violation.empty()) result.violation = AwaitRest(world);
  return result;
}

}  // namespace kindred
