#include "replica/valid_messages.h"

#include <algorithm>

#include "absl/container/flat_hash_set.h"
#include "base/hybrid_clock.h"
#include "message/all_messages.h"
#include "replica/stored_entries.h"
#include "replica/undecided_groups.h"

namespace kindred {
namespace {

// Far more than `grant-ms` can be. A longer grant would keep the vnode from all other nodes.
constexpr uint64_t kValidGrantMsMax = 3'600'000;
// So that the counts of all nodes can be added up.
constexpr int64_t kValidCountMax = int64_t{1} << 48;

bool IsRecordKeyOrEmpty(std::string_view key) { return key.empty() || IsRecordKey(key); }

bool HaveRecordKeys(const auto& items) {
  return std::ranges::all_of(items, [](const auto& item) { return IsRecordKey(item.key); });
}

bool HaveDistinctKeys(const auto& items) {
  if (items.size() < 2) return true;
  absl::flat_hash_set<std::string_view> keys;
  return std::ranges::all_of(items, [&](const auto& item) { return keys.insert(item.key).second; });
}

// The record that it makes holds the invariants of causal/record.h.
bool MakesRecord(const Guarded::Item& item) {
  if (item.is_marker() && !item.kept.empty()) return false;
  if (item.dot.time == 0 || item.base.Covers(item.dot)) return false;
  Dot newer = item.dot;
  for (const Version& kept : item.kept) {
    if (!item.base.Covers(kept.dot) || !NewerThan(newer, kept.dot)) return false;
    newer = kept.dot;
  }
  return true;
}

bool HasValidFields(const Guarded& m) { return IsValidWrite(m); }

bool IsValidToldGroup(const Guarded& told) {
  const auto is_outlined = [](const auto& item) { return item.change == OutlineOf(item).change; };
  return std::ranges::all_of(told.items, is_outlined) ? HasValidItems(told)
                                                      : IsValidKeptGroup(told);
}

bool HasValidFields(const GroupAsk& m) { return IsRecordKey(m.key); }
bool HasValidFields(const GroupTell& m) {
  return !m.group.has_value() || IsValidKeptGroup(*m.group);
}
bool HasValidFields(const Tell& m) { return std::ranges::all_of(m.undecided, IsValidToldGroup); }
bool HasValidFields(const Nack& m) { return std::ranges::all_of(m.undecided, IsValidToldGroup); }

bool HasValidFields(const AckFrame& m) {
  return std::ranges::all_of(m.refused, [](const Nack& each) { return HasValidFields(each); });
}

bool HasValidFields(const Prepare& m) {
  return std::ranges::all_of(m.items, [](const Prepare::Item& item) {
    return item.until <= item.from || MsOfTime(item.until - item.from) <= kValidGrantMsMax;
  });
}

bool HasValidFields(const CountTell& m) {
  const auto fits = [](int64_t count) { return count > -kValidCountMax && count < kValidCountMax; };
  return std::ranges::all_of(m.by_db, [&](const CountTell::Number& number) {
    return fits(number.keys) && fits(number.expiring) && fits(static_cast<int64_t>(number.untimed));
  });
}

bool HasValidFields(const DigestTell& m) {
  return !m.promises.has_value() || std::ranges::all_of(m.promises->kept, IsRecordKey);
}

bool HasValidFields(const RangeTell& m) {
  return std::ranges::all_of(m.ranges, [](const auto& each) { return HaveRecordKeys(each.items); });
}

bool HasValidFields(const Forward& m) {
  const bool may_be_recorded = m.once.sent != 0 && m.decision.empty() && !m.context.has_value();
  return HaveRecordKeys(m.watches) && IsRecordKeyOrEmpty(m.decision) &&
         (m.attempt.empty() || may_be_recorded);
}

bool HasValidFields(const Settle& m) {
  return HaveRecordKeys(m.items) && HaveDistinctKeys(m.items);
}

bool HasValidFields(const SearchAsk& m) { return m.db < kDatabases && m.args.size() >= 2; }

bool HasValidFields(const StampTell& m) {
  return m.flushed.size() <= kDatabases && std::ranges::all_of(m.items, [](const auto& item) {
           return std::ranges::all_of(item.undecided, IsRecordKey);
         });
}

bool HasValidFields(const SnapshotRead& m) {
  return m.column <= static_cast<int>(Column::kMeta) ||
         (m.column == SnapshotRead::kHeaders && m.keys.empty());
}
bool HasValidFields(const Verdict& m) { return IsRecordKey(m.decision); }
bool HasValidFields(const UseAsk& m) { return std::ranges::all_of(m.keys, IsRecordKey); }
bool HasValidFields(const Filled& m) { return IsRecordKeyOrEmpty(m.displaced); }

bool HasValidFields(const Ask& m) { return HaveRecordKeys(m.items); }
bool HasValidFields(const ScanTell& m) { return HaveRecordKeys(m.items); }
bool HasValidFields(const RangeFrame& m) { return HaveRecordKeys(m.items); }
bool HasValidFields(const SettleAsk& m) { return HaveRecordKeys(m.items); }
bool HasValidFields(const Replicate& m) { return IsRecordKey(m.key); }
bool HasValidFields(const Hint& m) { return IsRecordKey(m.key); }
bool HasValidFields(const GroupDecided& m) { return IsRecordKey(m.key); }
bool HasValidFields(const VerdictFrame& m) { return HaveRecordKeys(m.shares); }

template <typename Inner>
bool HasValidFields(const Relayed<Inner>& m) {
  return HasValidFields(m.message);
}

// All others have no record keys. The entries of a frame are checked where they are read.
bool HasValidFields(const auto&) { return true; }

}  // namespace

bool IsValidMessage(const Message& message) {
  return Visit([](const auto& m) { return HasValidFields(m); }, message);
}

bool HasValidItems(const Guarded& group) {
  return !group.items.empty() && HaveRecordKeys(group.items) && HaveDistinctKeys(group.items) &&
         std::ranges::all_of(group.items, MakesRecord) && IsRecordKeyOrEmpty(group.decision);
}

bool IsValidWrite(const Guarded& write) {
  return HasValidItems(write) && (write.IsKeptAside() || !write.items.front().is_marker());
}

bool IsValidKeptGroup(const Guarded& group) {
  const auto is_delta = [](const auto& item) { return item.change.what == Change::What::kDelta; };
  return HasValidItems(group) && std::ranges::none_of(group.items, is_delta);
}

}  // namespace kindred
