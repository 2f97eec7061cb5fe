#include "maintenance/reaper.h"

#include <algorithm>
#include <array>
#include <deque>
#include <mutex>
#include <string_view>
#include <utility>

#include "causal/collection_head.h"
#include "replica/stored_entries.h"
#include "request/internal_commands.h"
#include "request/locate.h"
#include "request/staged_trees.h"
#include "resp/errors.h"
#include "store/keys.h"
#include "topology/slot.h"

namespace kindred {
namespace {

constexpr uint32_t kReapedTogetherMax = 256;
constexpr uint64_t kTakeSlotsMs = 100;
constexpr uint64_t kPassAfterChangeMs = 10'000;
constexpr uint64_t kReapAgainMs = 1000;

// With which the record keys of all pages of its tree begin.
std::string_view TreePrefixOf(std::string_view record_key) {
  return record_key.substr(0, kRecordKeyPrefixBytes + sizeof(Dot));
}

std::string FirstPageKeyOf(uint32_t slot) {
  return RecordKeyOf({static_cast<uint16_t>(slot), kPagePlace, kPageFlag, {}});
}

// Deletions that need only a majority outrun the slowest replica, which holds its backlog in
// memory. So they wait for all replicas while all take writes.
Level LevelOfDeletions(const ClusterView& view, uint32_t vnode) {
  const auto takes_writes = [&view](Peer peer) {
    return view.alive(peer) && !view.refuses_writes(peer) && !view.IsFilling(peer);
  };
  const bool is_whole = view.cuts().empty() && !view.topology().is_moving() &&
                        std::ranges::all_of(view.ReplicasOf(vnode), takes_writes);
  return is_whole ? Level::All() : Level::Quorum();
}

}  // namespace

Reaper::Reaper(const Deps& deps)
    : deps_(deps), walk_(deps.waits, nullptr, [this](Page&& page, const Turn& turn) {
        slot_.has_value() ? OnPage(page, turn) : OnProbed(page);
      }) {}

void Reaper::OnTick(const Turn& turn) {
  if (turn.now_ms >= take_at_ms_) TakeSlots(turn);
  if (!pages_.empty() || !walk_.MayRead(turn)) return;
  while (!slot_.has_value() && !wanted_.empty()) {
    const uint16_t slot = wanted_.extract(wanted_.begin()).value();
    if (turn.view->PrimaryOf(turn.topology().VnodeOf(slot)) != kSelf) continue;
    slot_ = slot;
    from_ = FirstPageKeyOf(slot);
  }
  if (!slot_.has_value()) {
    if (next_of_all_ < kSlots)
      walk_.Read(
          {.from = FirstPageKeyOf(next_of_all_), .until = FirstPageKeyOf(kSlots), .entries_max = 1},
          turn);
    return;
  }
  walk_.Read({.after = deps_.store.last_sequence(),
              .from = from_,
              .until = RecordKeyOf({static_cast<uint16_t>(*slot_ + 1), 0, 0, {}}),
              .entries_max = kReapedTogetherMax},
             turn);
}

void Reaper::TakeSlots(const Turn& turn) {
  take_at_ms_ = turn.now_ms + kTakeSlotsMs;
  bool has_collections = false;
  for (uint32_t i = 0; i < deps_.stripes.size(); ++i) {
    std::lock_guard lock(deps_.stripes[i].mutex());
    wanted_.merge(deps_.stripes[i].TakeSlotsToReap());
    has_collections = has_collections || deps_.stripes[i].has_collections();
  }
  if (!has_collections) return;
  const uint64_t every_ms = deps_.settings.reap_every_ms;
  if (view_version_ != turn.view->version()) {
    view_version_ = turn.view->version();
    pass_at_ms_ = std::min(pass_at_ms_, turn.now_ms + std::min(kPassAfterChangeMs, every_ms));
  }
  if (turn.now_ms < pass_at_ms_ || next_of_all_ < kSlots) return;
  pass_at_ms_ = turn.now_ms + every_ms;
  next_of_all_ = 0;
}

// The first record from where the pages of a slot would be. The slots before its own have none.
void Reaper::OnProbed(const Page& entries) {
  const auto first = entries.empty() ? std::nullopt : SplitRecordKey(entries.front().key);
  const uint32_t slot = first.has_value() ? first->slot : kSlots;
  const bool is_page = slot < kSlots && IsPageDb(first->db);
  if (is_page) wanted_.insert(first->slot);
  next_of_all_ = std::max(next_of_all_ + 1, is_page ? slot + 1 : slot);
}

bool Reaper::IsLivePage(const Entry& entry) const {
  const auto key = SplitRecordKey(entry.key);
  if (!IsRecordKey(entry.key) || !IsPageDb(key->db) || !PageName::Decode(key->key).has_value())
    return false;
  const RecordHeader header = HeaderOfEntry(entry, deps_.flushes.flushed(DbOf(entry.key)));
  return std::ranges::count(header.outline().versions, Kind::kPage, &Version::kind) > 0;
}

void Reaper::OnPage(const Page& entries, const Turn& turn) {
  if (entries.empty()) return slot_.reset();
  for (const Entry& entry : entries) {
    if (!pages_.empty() && TreePrefixOf(entry.key) != TreePrefixOf(pages_.front())) break;
    if (IsLivePage(entry)) pages_.push_back(entry.key);
  }
  if (pages_.empty()) return GoOnBehind(entries.back().key);
  TreePrefixOf(pages_.front()) == dead_tree_ ? DeletePages(turn) : AskAnchor(turn);
}

// If the node that stages the tree dies, nothing tells of that: it has to be looked at again.
void Reaper::AskAnchor(const Turn& turn) {
  if (Sabotaged(deps_.settings.rules.heed_anchors)) return AskOwner(turn);
  const RecordKeyFields page = *SplitRecordKey(pages_.front());
  const PageName name = *PageName::Decode(page.key);
  const std::string anchor = AnchorOf(name.tree, name.owner);
  const std::string_view args[] = {UnstageRow().name, anchor};
  const auto hear = [this](JobResult&& result, const Turn& then) {
    if (result.reply == ":1\r\n") return AskOwner(then);
    if (result.reply == ":0\r\n")
      pass_at_ms_ = std::min(pass_at_ms_, then.now_ms + deps_.settings.decide_ms);
    OnToldOfTree(result.reply, then);
  };
  deps_.router.SendOwn(LocateCommand(turn.topology(), {&UnstageRow(), args, page.db}),
                       {.when_durable = true}, hear, turn);
}

void Reaper::AskOwner(const Turn& turn) {
  const RecordKeyFields page = *SplitRecordKey(pages_.front());
  const std::string_view args[] = {ReapRow().name, OwnerOf(page.key, page.db), page.key};
  const auto reap = LocateCommand(turn.topology(), {&ReapRow(), args, WithoutPageFlag(page.db)});
  if (Sabotaged(deps_.settings.rules.confirm_owners))
    return OnToldOfTree(OwnWordOnTree(*reap), turn);
  const auto hear = [this](JobResult&& result, const Turn& then) {
    OnToldOfTree(result.reply, then);
  };
  deps_.router.SendOwn(reap, {.when_durable = true}, hear, turn);
}

// What this node's copy would answer, for the simulator's sabotage.
std::string Reaper::OwnWordOnTree(const Commands& reap) {
  Stripe& stripe = deps_.stripes.OfVnode(reap.vnode);
  std::lock_guard lock(stripe.mutex());
  const CachedRecord* const owner = stripe.Find(reap.keys.front());
  if (owner == nullptr) return {};
  const Version* const newest = Newest(owner->record);
  const Dot tree = PageName::Decode(reap.list.front().args.args()[2])->tree;
  return newest != nullptr && CollectionHead::Of(*newest).tree == tree ? ":0\r\n" : ":1\r\n";
}

void Reaper::OnToldOfTree(std::string_view reply, const Turn& turn) {
  std::string tree(TreePrefixOf(pages_.front()));
  if (reply == ":2\r\n") return pages_.clear();  // it is asked again, until all are pruned
  // A damaged tree must not keep it from the others.
  if (reply == ":0\r\n" || IsErrorReply(reply, kCollectionDamaged))
    return GoOnBehind(tree + std::string(sizeof(uint64_t), '\xff'));
  if (reply != ":1\r\n") return TryLater(turn);
  dead_tree_ = std::move(tree);
  DeletePages(turn);
}

// With `_evict`, since a full disk takes that.
void Reaper::DeletePages(const Turn& turn) {
  std::deque<std::array<std::string_view, 3>> args;
  std::vector<Request::Command> deletions;
  for (const std::string& record_key : pages_) {
    const RecordKeyFields page = *SplitRecordKey(record_key);
    args.push_back({EvictRow().name, page.key, "any"});
    deletions.push_back({&EvictRow(), args.back(), page.db});
  }
  const auto hear = [this](JobResult&& result, const Turn& then) {
    if (!result.reply.starts_with('*')) return TryLater(then);
    deps_.counters.NoteReaped(pages_.size());
    GoOnBehind(pages_.back());
  };
  const auto commands = LocateCommands(turn.topology(), deletions, {}, true, 2);
  Job job{commands, {}, turn.DeadlineMs(deps_.settings.request_timeout_ms), 0, hear};
  job.consistency.write = LevelOfDeletions(*turn.view, commands->vnode);
  deps_.router.Send(std::move(job), {}, turn);
}

void Reaper::GoOnBehind(std::string record_key) {
  from_ = std::move(record_key) + '\0';
  pages_.clear();
}

void Reaper::TryLater(const Turn& turn) {
  wanted_.insert(*std::exchange(slot_, std::nullopt));
  pages_.clear();
  walk_.RestUntil(turn.now_ms + std::min(kReapAgainMs, deps_.settings.reap_every_ms));
}

}  // namespace kindred
