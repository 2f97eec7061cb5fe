#include "maintenance/reaper.h"

#include <algorithm>
#include <array>
#include <deque>
#include <mutex>
#include <string_view>
#include <utility>

#include "replica/stored_entries.h"
#include "request/internal_commands.h"
#include "request/locate.h"
#include "store/keys.h"
#include "topology/slot.h"

namespace kindred {
namespace {

constexpr uint32_t kReapedTogetherMax = 256;
constexpr uint64_t kTakeSlotsMs = 100;
constexpr uint64_t kFirstPassMs = 60'000;
constexpr uint64_t kPassMs = 3'600'000;
constexpr uint64_t kReapAgainMs = 1000;

// With which the record keys of all pages of its tree begin.
std::string_view TreePrefixOf(std::string_view record_key) {
  return record_key.substr(0, kRecordKeyPrefixBytes + sizeof(Dot));
}

bool IsLivePage(const Entry& entry) {
  const std::optional<Record> record = DecodeStoredRecord(entry.value);
  const auto key = SplitRecordKey(entry.key);
  return IsRecordKey(entry.key) && IsPageDb(key->db) && PageName::Decode(key->key).has_value() &&
         record.has_value() && std::ranges::count(record->versions, Kind::kPage, &Version::kind) > 0;
}

}  // namespace

Reaper::Reaper(const Parts& parts)
    : parts_(parts),
      walk_(parts.waits, {}, [this](Page&& page, const Turn& turn) { OnPage(page, turn); }) {}

void Reaper::OnTick(const Turn& turn) {
  if (turn.now_ms >= take_at_ms_) TakeSlots(turn);
  if (!pages_.empty() || !walk_.MayRead(turn)) return;
  while (!slot_.has_value() && (!wanted_.empty() || next_of_all_ < kSlots)) {
    const auto slot = static_cast<uint16_t>(wanted_.empty() ? next_of_all_++ : wanted_.extract(wanted_.begin()).value());
    if (turn.view->PrimaryOf(turn.topology().VnodeOf(slot)) != kSelf) continue;
    slot_ = slot;
    from_ = RecordKeyOf({slot, kPagePlace, kPageFlag, {}});
  }
  if (!slot_.has_value()) return;
  walk_.Read({.after = parts_.store.last_sequence(),
              .from = from_,
              .until = RecordKeyOf({static_cast<uint16_t>(*slot_ + 1), 0, 0, {}}),
              .entries_max = kReapedTogetherMax},
             turn);
}

void Reaper::TakeSlots(const Turn& turn) {
  take_at_ms_ = turn.now_ms + kTakeSlotsMs;
  for (uint32_t i = 0; i < parts_.stripes.size(); ++i) {
    std::lock_guard lock(parts_.stripes[i].mutex());
    wanted_.merge(parts_.stripes[i].TakeSlotsToReap());
  }
  if (pass_at_ms_ == 0) pass_at_ms_ = turn.now_ms + kFirstPassMs;
  if (turn.now_ms < pass_at_ms_ || turn.view->peer_version() < kCollectionsVersion) return;
  pass_at_ms_ = turn.now_ms + kPassMs;
  next_of_all_ = 0;
}

void Reaper::OnPage(const Page& entries, const Turn& turn) {
  if (entries.empty()) return slot_.reset();
  for (const Entry& entry : entries) {
    if (!pages_.empty() && TreePrefixOf(entry.key) != TreePrefixOf(pages_.front())) break;
    if (IsLivePage(entry)) pages_.push_back(entry.key);
  }
  if (pages_.empty()) return GoOnBehind(entries.back().key);
  TreePrefixOf(pages_.front()) == dead_tree_ ? DeletePages(turn) : AskOwner(turn);
}

void Reaper::AskOwner(const Turn& turn) {
  const RecordKeyParts page = *SplitRecordKey(pages_.front());
  const std::string_view args[] = {ReapRow().name, OwnerOf(page.key, page.db), page.key};
  const auto hear = [this](JobResult&& result, const Turn& then) {
    std::string tree(TreePrefixOf(pages_.front()));
    if (result.reply == ":0\r\n") return GoOnBehind(tree + std::string(sizeof(uint64_t), '\xff'));
    if (result.reply != ":1\r\n") return TryLater(then);
    dead_tree_ = std::move(tree);
    DeletePages(then);
  };
  parts_.router.SendOwn(LocateCommand(turn.topology(), {&ReapRow(), args, WithoutPageFlag(page.db)}),
                        {.when_durable = true}, hear, turn);
}

// With `_evict`, since a full disk takes that.
void Reaper::DeletePages(const Turn& turn) {
  std::deque<std::array<std::string_view, 3>> args;
  std::vector<GroupRequest::Command> deletions;
  for (const std::string& record_key : pages_) {
    const RecordKeyParts page = *SplitRecordKey(record_key);
    args.push_back({EvictRow().name, page.key, "any"});
    deletions.push_back({&EvictRow(), args.back(), page.db});
  }
  const auto hear = [this](JobResult&& result, const Turn& then) {
    result.reply.starts_with('*') ? GoOnBehind(pages_.back()) : TryLater(then);
  };
  parts_.router.SendOwn(LocateCommands(turn.topology(), deletions, {}, true, 2), {}, hear, turn);
}

void Reaper::GoOnBehind(std::string record_key) {
  from_ = std::move(record_key) + '\0';
  pages_.clear();
}

void Reaper::TryLater(const Turn& turn) {
  wanted_.insert(*std::exchange(slot_, std::nullopt));
  pages_.clear();
  walk_.RestUntil(turn.now_ms + kReapAgainMs);
}

}  // namespace kindred
