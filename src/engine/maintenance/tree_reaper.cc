#include "maintenance/tree_reaper.h"

#include <algorithm>
#include <array>
#include <deque>
#include <functional>
#include <mutex>
#include <utility>

#include "causal/collection_head.h"
#include "replica/stored_entries.h"
#include "request/internal_commands.h"
#include "request/locate.h"
#include "request/staged_trees.h"
#include "resp/errors.h"
#include "store/keys.h"

namespace kindred {
namespace {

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

TreeReaper::TreeReaper(const Deps& deps, std::string prefix, uint32_t step_pages,
                       OnReport on_report)
    : deps_(deps),
      prefix_(std::move(prefix)),
      step_pages_(step_pages),
      on_report_(std::move(on_report)),
      next_(prefix_) {}

void TreeReaper::ReadPages(const Turn& turn) {
  deps_.waits.UntilScanned({.after = deps_.store.last_sequence(),
                            .from = next_,
                            .until = BehindTree(prefix_),
                            .entries_max = step_pages_},
                           std::bind_front(&TreeReaper::OnPage, this), turn);
}

bool TreeReaper::IsLivePage(const Entry& entry) const {
  if (!IsRecordKey(entry.key) || !PageName::Decode(SplitRecordKey(entry.key)->key).has_value())
    return false;
  const RecordHeader header = HeaderOfEntry(entry, deps_.flushes.flushed(DbOf(entry.key)));
  return std::ranges::count(header.outline().versions, Kind::kPage, &Version::kind) > 0;
}

void TreeReaper::OnPage(Page&& entries, const Turn& turn) {
  next_ = std::move(entries.next);
  pages_.clear();
  for (Entry& entry : entries) {
    if (IsLivePage(entry)) pages_.push_back(std::move(entry.key));
  }
  if (pages_.empty()) return GoOn(turn);
  is_dead_ ? DeletePages(turn) : AskAnchor(turn);
}

void TreeReaper::AskAnchor(const Turn& turn) {
  if (Sabotaged(deps_.settings.rules.heed_anchors)) return FindOwner(turn);
  const RecordKeyFields page = *SplitRecordKey(pages_.front());
  const PageName name = *PageName::Decode(page.key);
  const std::string anchor = AnchorOf(name.tree, name.owner);
  const std::string_view args[] = {UnstageRow().name, anchor};
  const auto hear = [this](JobResult&& result, const Turn& then) {
    result.reply == ":1\r\n" ? FindOwner(then) : End(Report::kUndecided, then);
  };
  deps_.router.SendOwn(LocateCommand(turn.topology(), {&UnstageRow(), args, page.db}),
                       {.when_durable = true}, hear, turn);
}

// Most trees are small, and were never renamed. If that guess is wrong, the second read tells.
void TreeReaper::FindOwner(const Turn& turn) {
  if (next_.empty() && !IsOwnerPage(SplitRecordKey(pages_.back())->key)) return AskOwner(turn);
  const auto go_on = [this](std::string_view bytes, const Turn& then) {
    owner_page_ = bytes;
    AskOwner(then);
  };
  ReadOwnerPage(go_on, turn);
}

void TreeReaper::ReadOwnerPage(OnOwnerPage then, const Turn& turn) {
  if (Sabotaged(deps_.settings.rules.follow_renames)) return then({}, turn);
  const RecordKeyFields page = *SplitRecordKey(pages_.front());
  const PageName any = *PageName::Decode(page.key);
  const std::string name = PageName{any.tree, kOwnerPage, any.owner}.Encode();
  const std::string_view args[] = {RecordRow().name, name};
  const auto hear = [this, then = std::move(then)](JobResult&& result, const Turn& later) {
    Record record;
    if (!RecordOfReply(result.reply, &record)) return End(Report::kUndecided, later);
    const Version* const newest = Newest(record);
    then(newest != nullptr ? std::string_view(newest->payload) : std::string_view(), later);
  };
  deps_.router.SendOwn(LocateCommand(turn.topology(), {&RecordRow(), args, page.db}),
                       {.writes = false, .confirm = true, .when_durable = true}, hear, turn);
}

void TreeReaper::AskOwner(const Turn& turn) {
  const RecordKeyFields page = *SplitRecordKey(pages_.front());
  const Renamed owner =
      Renamed::Decode(owner_page_).value_or(Renamed{0, OwnerOf(page.key, page.db)});
  const std::string_view args[] = {ReapRow().name, owner.key, page.key};
  const auto reap = LocateCommand(turn.topology(), {&ReapRow(), args, WithoutPageFlag(page.db)});
  if (Sabotaged(deps_.settings.rules.confirm_owners))
    return OnToldOfTree(OwnWordOnTree(*reap), turn);
  const auto hear = [this](JobResult&& result, const Turn& then) {
    OnToldOfTree(result.reply, then);
  };
  deps_.router.SendOwn(reap, {.when_durable = true}, hear, turn);
}

// What this node's copy would answer, for the simulator's sabotage.
std::string TreeReaper::OwnWordOnTree(const Commands& reap) const {
  Stripe& stripe = deps_.stripes.OfVnode(reap.vnode);
  std::lock_guard lock(stripe.mutex());
  const CachedRecord* const owner = stripe.Find(reap.keys.front());
  if (owner == nullptr) return {};
  const Version* const newest = Newest(owner->record);
  const Dot tree = PageName::Decode(reap.list.front().args.args()[2])->tree;
  return newest != nullptr && CollectionHead::Of(*newest).tree == tree ? ":0\r\n" : ":1\r\n";
}

void TreeReaper::OnToldOfTree(std::string_view reply, const Turn& turn) {
  if (reply == ":2\r\n") {
    if (!pruning_since_ms_.has_value()) pruning_since_ms_ = turn.now_ms;
    on_report_(Report::kProgress, turn);
    return AskOwner(turn);
  }
  pruning_since_ms_.reset();
  // To ask again would not mend a damaged tree.
  if (reply == ":0\r\n" || IsErrorReply(reply, kCollectionDamaged))
    return End(Report::kLives, turn);
  if (reply != ":1\r\n") return End(Report::kUndecided, turn);
  if (Sabotaged(deps_.settings.rules.reread_owners)) return OnOwnerPageAgain(owner_page_, turn);
  ReadOwnerPage(std::bind_front(&TreeReaper::OnOwnerPageAgain, this), turn);
}

void TreeReaper::OnOwnerPageAgain(std::string_view bytes, const Turn& turn) {
  is_dead_ = bytes == owner_page_;
  is_dead_ ? DeletePages(turn) : End(Report::kUndecided, turn);
}

// With `_evict`, since a full disk takes that.
void TreeReaper::DeletePages(const Turn& turn) {
  std::deque<std::array<std::string_view, 3>> args;
  std::vector<Request::Command> deletions;
  for (const std::string& record_key : pages_) {
    const RecordKeyFields page = *SplitRecordKey(record_key);
    args.push_back({EvictRow().name, page.key, "any"});
    deletions.push_back({&EvictRow(), args.back(), page.db});
  }
  const auto hear = [this](JobResult&& result, const Turn& then) {
    if (!result.reply.starts_with('*')) return End(Report::kUndecided, then);
    deps_.counters.NoteReaped(pages_.size());
    on_report_(Report::kProgress, then);
    GoOn(then);
  };
  const auto commands = LocateCommands(turn.topology(), deletions, {}, true, 2);
  Job job{commands, {}, turn.DeadlineMs(deps_.settings.request_timeout_ms), 0, hear};
  job.consistency.write = LevelOfDeletions(*turn.view, commands->vnode);
  deps_.router.Send(std::move(job), {}, turn);
}

void TreeReaper::GoOn(const Turn& turn) {
  next_.empty() ? End(Report::kGone, turn) : ReadPages(turn);
}

void TreeReaper::End(Report report, const Turn& turn) {
  std::exchange(on_report_, nullptr)(report, turn);
}

}  // namespace kindred
