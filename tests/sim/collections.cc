#include "tests/sim/collections.h"

#include <algorithm>
#include <cstdlib>
#include <map>
#include <set>

#include "causal/collection_head.h"
#include "replica/stored_entries.h"
#include "store/keys.h"

namespace kindred {
namespace {

constexpr uint8_t kPassingDb = 2;
constexpr size_t kDozen = 12;
constexpr int kLastRoundsMax = 25;
constexpr uint64_t kLastRoundUs = 400'000;

void IgnoreReply(OpOutcome, const ReplyNode&) {}

// For each tree, the pages that the node has beyond those that its root counts. A root that still
// has detached pages counts none. An owner page counts only if no root names its tree.
std::map<Dot, int64_t> SurplusPagesOf(TestNode& node) {
  std::map<Dot, int64_t> surplus;
  std::set<Dot> named;
  const ClusterView& view = node.node().view();
  node.store().Sync();
  for (const Entry& entry : node.store().Scan({Column::kRecords, {}, {}, SIZE_MAX, SIZE_MAX})) {
    const Record record =
        DropUpTo(RecordOfEntry(entry), node.shared().flushes().flushed(DbOf(entry.key)));
    const Version* const newest = Newest(record);
    if (newest == nullptr || !view.IsReplica(view.VnodeOfRecordKey(entry.key))) continue;
    const CollectionHead head = CollectionHead::Of(*newest);
    if (!HasDetachedPages(newest->kind, newest->payload))
      surplus[head.tree] -= static_cast<int64_t>(head.pages);
    named.insert(head.tree);
    if (newest->kind != Kind::kPage) continue;
    const PageName page = *PageName::Decode(SplitRecordKey(entry.key)->key);
    if (page.number != kOwnerPage || !named.contains(page.tree)) ++surplus[page.tree];
  }
  return surplus;
}

}  // namespace

void Collections::Run(size_t node) {
  Random& random = world_.random();
  if (world_.documents() && random.Chance(0.7)) return documents_.Run(node);
  if (world_.long_commands() && random.Chance(0.4)) return trims_.Run(node);
  if (random.Chance(0.15)) return copies_.Run(node);
  if (random.Chance(0.15)) return renames_.Run(node);
  const uint64_t kind = random.Below(world_.stand_ins() ? 16 : 10);
  for (uint64_t left = 1 + random.Below(3); left > 0; --left) {
    if (kind < 3) {
      queue_.Run(node);
    } else if (kind < 6) {
      registers_.Run(node);
    } else if (kind < 8) {
      RunPassingSet(node);
    } else {
      carts_.Run(node);
    }
  }
}

void Collections::RunPassingSet(size_t node) {
  const uint64_t kind = world_.random().Below(12);
  if (kind < 3) return ReadPassingSet(node);
  std::vector<std::string> args = {"sadd", "kx"};
  ++last_dozen_;
  for (size_t i = 0; i < kDozen; ++i)
    args.push_back(std::to_string(last_dozen_) + " member " + std::to_string(i));
  if (kind == 3) args = {"del", "kx"};
  if (kind == 4) args = {"pexpire", "kx", std::to_string(1 + world_.random().Below(200))};
  if (kind == 5) args = {"flushdb"};
  world_.Command(node, args, Consistency(), timeout_ms_, calls_.Hear(node, IgnoreReply),
                 kPassingDb);
}

void Collections::ReadPassingSet(size_t node) {
  const auto check = [this](OpOutcome, const ReplyNode& members) {
    std::map<uint64_t, size_t> dozens;
    for (const ReplyNode& member : members.items) ++dozens[std::stoull(member.text)];
    for (const auto& [dozen, count] : dozens) {
      if (count != kDozen) calls_.Complain("kx has a part of dozen " + std::to_string(dozen));
    }
  };
  world_.Command(node, {"smembers", "kx"}, Consistency(), timeout_ms_, calls_.Hear(node, check),
                 kPassingDb);
}

void Collections::ReadRoots(size_t node) {
  Consistency consistency;
  consistency.read = Level::All();
  for (const std::string& key : Keys())
    world_.Command(node, {"type", key}, consistency, timeout_ms_, calls_.Hear(node, IgnoreReply));
}

// Without anti-entropy a replica keeps what it has missed.
std::string Collections::WrongPages() {
  for (size_t i = 0; world_.healing() && i < world_.size(); ++i) {
    if (!world_.node(i).up()) continue;
    for (const auto& [tree, surplus] : SurplusPagesOf(world_.node(i))) {
      if (surplus == 0) continue;
      return "node " + std::to_string(i) + (surplus > 0 ? " has leaked " : " lacks ") +
             std::to_string(std::abs(surplus)) + " pages of tree " + std::to_string(tree.time);
    }
  }
  return {};
}

void Collections::Finish() {
  const uint64_t begin_us = world_.now_us();
  const auto is_audited = [&] {
    return std::min({queue_.audited_us(), carts_.audited_us(), copies_.audited_us(),
                     renames_.audited_us()}) >= begin_us;
  };
  for (int round = 0; round < kLastRoundsMax && !is_audited(); ++round) {
    size_t node = world_.random().Below(world_.size());
    while (!world_.can_serve_clients(node)) node = (node + 1) % world_.size();
    queue_.Audit(node);
    carts_.Audit(node);
    copies_.Audit(node);
    renames_.Audit(node);
    if (world_.long_commands()) trims_.Audit(node);
    if (world_.documents()) documents_.Audit(node);
    registers_.ReadAll(node, true, false);
    registers_.ReadAll(node, false, false);
    ReadPassingSet(node);
    world_.RunUntil(world_.now_us() + kLastRoundUs);
  }
  // An audit may have been begun again before the earlier one was answered.
  for (int round = 0; round < kLastRoundsMax && open() > 0; ++round)
    world_.RunUntil(world_.now_us() + kLastRoundUs);
  // Such nodes keep their hints, and take no writes, for minutes.
  if (world_.has_nodes_aside()) return;
  if (!is_audited()) return calls_.Complain("the collections cannot be read in the end");
  queue_.Check();
  carts_.Check();
  for (int round = 0; round < kLastRoundsMax && !WrongPages().empty(); ++round)
    world_.RunUntil(world_.now_us() + kLastRoundUs);
  calls_.Complain(WrongPages());
}

}  // namespace kindred
