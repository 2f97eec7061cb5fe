#include "tests/sim/carts.h"

namespace kindred {
namespace {

std::string CartKey(bool is_hash) { return is_hash ? "hch" : "hcs"; }
std::string ItemName(size_t item) { return "i" + std::to_string(item); }

}  // namespace

void Carts::Run(size_t node) {
  Random& random = world_.random();
  Consistency consistency;
  // What is on one disk goes with it.
  if (random.Chance(0.6) && !world_.lost_disks()) consistency.write = Level::Number(1);
  if (world_.sites() && !world_.lost_disks() && random.Chance(0.7))
    consistency.write = Level::LocalQuorum();
  if (!items_.empty() && random.Chance(0.3)) {
    const size_t item = random.Below(items_.size());
    const bool is_hash = items_[item].is_in_hash;
    items_[item].may_be_removed = true;
    const auto note = [this, item](OpOutcome outcome, const ReplyNode& reply) {
      if (outcome == OpOutcome::kDone && reply.integer == 1) items_[item].is_removed = true;
    };
    return world_.Command(node, {is_hash ? "hdel" : "srem", CartKey(is_hash), ItemName(item)},
                          consistency, timeout_ms_, calls_.Hear(node, note));
  }
  const size_t item = items_.size();
  const bool is_hash = random.Chance(0.5);
  items_.push_back({is_hash});
  // With "kept" a cart is never deleted: a tombstone does not tell what it has removed.
  std::vector<std::string> args = {"sadd", CartKey(is_hash), ItemName(item), "kept"};
  if (is_hash) args = {"hset", CartKey(is_hash), ItemName(item), "1", "kept", "1"};
  const auto note = [this, item](OpOutcome outcome, const ReplyNode&) {
    items_[item].add = outcome;
  };
  world_.Command(node, args, consistency, timeout_ms_, calls_.Hear(node, note));
}

void Carts::Audit(size_t node) {
  Consistency consistency;
  consistency.read = Level::All();
  for (const bool is_hash : {false, true}) {
    const auto note = [this, is_hash, start_us = world_.now_us()](OpOutcome outcome,
                                                                  const ReplyNode& reply) {
      if (outcome != OpOutcome::kDone || start_us < audited_us_[is_hash]) return;
      audited_us_[is_hash] = start_us;
      found_[is_hash].clear();
      for (const ReplyNode& name : reply.items) found_[is_hash].insert(name.text);
    };
    world_.Command(node, {is_hash ? "hkeys" : "smembers", CartKey(is_hash)}, consistency,
                   timeout_ms_, calls_.Hear(node, note));
  }
}

void Carts::Check() {
  for (size_t i = 0; i < items_.size(); ++i) {
    const Item& item = items_[i];
    const bool is_there = found_[item.is_in_hash].contains(ItemName(i));
    if (!is_there && item.add == OpOutcome::kDone && !item.may_be_removed)
      calls_.Complain("a cart has lost " + ItemName(i));
    if (is_there && (item.add == OpOutcome::kRefused || item.is_removed))
      calls_.Complain("a cart has " + ItemName(i) + ", which was refused or removed");
  }
}

}  // namespace kindred
