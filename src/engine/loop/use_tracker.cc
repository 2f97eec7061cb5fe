#include "loop/use_tracker.h"

#include <algorithm>

#include "request/cluster_view.h"
#include "store/keys.h"

namespace kindred {
namespace {

constexpr uint32_t kWorthMax = 1u << 24;

void AddToTell(const KeyUsage& usage, const UseAsk& ask, UseTell* tell) {
  if (ask.format == UseAsk::kPairs) {
    tell->worth.push_back(usage.counter);
    tell->worth.push_back(usage.idle_tenths_min);
  } else if (!usage.is_known()) {
    tell->worth.push_back(0);
  } else {
    tell->worth.push_back(ask.by_frequency ? usage.counter / KeyUsage::kUnit + 1
                                           : kWorthMax - std::min(usage.idle_tenths, kWorthMax));
  }
}

KeyUsage UsageInTell(const UseTell& tell, const UseAsk& ask, size_t key) {
  if (ask.format == UseAsk::kPairs) {
    const uint32_t idle = tell.worth[2 * key + 1];
    return {std::min(tell.worth[2 * key], KeyUsage::kCounterMax), idle, idle};
  }
  const uint32_t worth = std::min(tell.worth[key], kWorthMax);
  if (worth == 0) return {};
  if (!ask.by_frequency) return {1, kWorthMax - worth, kWorthMax - worth};
  return {std::min((worth - 1) * KeyUsage::kUnit, KeyUsage::kCounterMax), kWorthMax, 0};
}

}  // namespace

// A script's commands count where it runs (Call::count_use).
void UseTracker::Count(const Request::Command& command, KeyRange keys, const Turn& turn) {
  const CommandRow& row = *command.row;
  if (!UsesItsKeys(row) || row.kind == RowKind::kScript) return;
  for (size_t i = 0; i < keys.count; ++i) {
    const uint8_t db = row.db_of_key == nullptr ? command.db
                                                : StoredDbOfKey(row, command.args, i, command.db,
                                                                turn.topology().databases());
    hashes_[pending_++] = KeyUses::HashOf(command.args[keys.At(i)], db);
    if (pending_ == hashes_.size()) Flush();
  }
}

std::vector<KeyUsage> UseTracker::Find(std::span<const std::string> record_keys) {
  Flush();
  std::vector<uint32_t> hashes;
  hashes.reserve(record_keys.size());
  for (const std::string_view key : record_keys)
    hashes.push_back(KeyUses::HashOf(key.substr(kRecordKeyPrefixBytes), DbOf(key)));
  return uses_.Find(hashes);
}

void UseTracker::Poll(std::vector<std::string> record_keys, uint64_t wait_ms, Then then,
                      const Turn& turn) {
  const bool has_pairs = turn.view->peer_version() >= UseAsk::kVersionOfPairs;
  UseAsk ask{++last_id_, by_frequency(), {}, has_pairs ? UseAsk::kPairs : UseAsk::kWorth};
  const uint64_t deadline_ms = turn.now_ms + wait_ms + turn.view->longest_round_trip_ms();
  OpenPoll& poll = polls_[ask.id] = {ask, Find(record_keys), {}, deadline_ms, std::move(then)};
  ask.keys = std::move(record_keys);
  for (const Peer peer : turn.view->members()) {
    if (peer == kSelf || !turn.view->alive(peer)) continue;
    poll.awaited.insert(peer);
    turn.out->sends.push_back({peer, turn.loop, UseAsk(ask)});
  }
  if (poll.awaited.empty()) End(ask.id, turn);
}

void UseTracker::OnUseAsk(LinkId link, const UseAsk& ask, const Turn& turn) {
  UseTell tell{ask.id, {}};
  for (const KeyUsage& usage : Find(ask.keys)) AddToTell(usage, ask, &tell);
  turn.out->answers.push_back({link, 0, std::move(tell)});
}

void UseTracker::OnUseTell(Peer from, const UseTell& tell, const Turn& turn) {
  const auto found = polls_.find(tell.id);
  if (found == polls_.end()) return;
  OpenPoll& poll = found->second;
  const size_t numbers = poll.usages.size() * (poll.ask.format == UseAsk::kPairs ? 2 : 1);
  if (tell.worth.size() != numbers || poll.awaited.erase(from) == 0) return;
  const uint32_t log_factor = uses_.rules().log_factor;
  for (size_t i = 0; i < poll.usages.size(); ++i)
    poll.usages[i].Add(UsageInTell(tell, poll.ask, i), log_factor);
  if (poll.awaited.empty()) End(tell.id, turn);
}

void UseTracker::OnTick(const Turn& turn) {
  Flush();
  const auto is_alive = [&turn](Peer peer) { return turn.view->alive(peer); };
  std::vector<uint64_t> ended;
  for (const auto& [id, poll] : polls_) {
    if (turn.now_ms >= poll.deadline_ms || std::ranges::none_of(poll.awaited, is_alive))
      ended.push_back(id);
  }
  for (const uint64_t id : ended) End(id, turn);
}

void UseTracker::End(uint64_t id, const Turn& turn) {
  const auto poll = polls_.extract(id);
  poll.mapped().then(std::move(poll.mapped().usages), turn);
}

}  // namespace kindred
