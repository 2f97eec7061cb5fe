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
  Round<UseTell> round{
      {OtherMembers(*turn.view), turn.now_ms + wait_ms + turn.view->longest_round_trip_ms()}};
  round.counts = [keys = record_keys.size()](Peer, const UseTell& tell, const Turn&) {
    return tell.worth.size() == 2 * keys;
  };
  round.then = [this, usages = Find(record_keys), then = std::move(then)](
                   Tally<UseTell>&& tally, const Turn& later) mutable {
    for (const auto& [peer, tell] : tally.answers) {
      for (size_t i = 0; i < usages.size(); ++i) {
        const uint32_t counter = std::min(tell.worth[2 * i], KeyUsage::kCounterMax);
        const uint32_t idle = tell.worth[2 * i + 1];
        usages[i].Add({counter, idle, idle}, uses_.rules().log_factor);
      }
    }
    then(std::move(usages), later);
  };
  round.question = Asking(UseAsk{0, by_frequency(), std::move(record_keys), UseAsk::kPairs});
  rounds_.Begin(std::move(round), turn);
}

void UseTracker::OnUseAsk(LinkId link, const UseAsk& ask, const Turn& turn) {
  UseTell tell{ask.id, {}};
  for (const KeyUsage& usage : Find(ask.keys)) AddToTell(usage, ask, &tell);
  turn.out->answers.push_back({link, 0, std::move(tell)});
}

}  // namespace kindred
