#include "primary/batch_run.h"

#include <algorithm>
#include <iterator>
#include <span>

#include "request/locate.h"
#include "store/keys.h"

namespace kindred {
namespace {

// An operation that needs more keys, or more runs to find them, goes back to its coordinator, which
// finds them beside the loop (coordinator/key_discovery.h).
constexpr size_t kDiscoveredKeysMax = 1000;
constexpr uint32_t kMissesMax = 8;

// When a work has grown to so many keys, the operations that have not run wait for the next one.
constexpr size_t kGrownKeysMax = 1024;

// False: no worker has prepared the change for this version of the page.
bool TakePreparedPage(const LongRun* run, const std::string* bytes, Draft& draft) {
  if (run == nullptr || draft.changed() || draft.record().versions.size() != 1) return false;
  const auto edit = run->edits.find(bytes);
  if (edit == run->edits.end() || edit->second.base != draft.record().versions.front().dot)
    return false;
  draft.Take(edit->second.change);
  return true;
}

}  // namespace

BatchRun::BatchRun(const Parts& parts, PrimaryWork& work, const Turn& turn)
    : parts_(parts),
      work_(work),
      turn_(turn),
      drafts_(parts.node.settings.rules, turn.time_ms),
      is_replica_away_(turn.view->AliveOf(work.replicas).size() < work.replicas.size()) {
  for (size_t i = 0; i < work.base.size(); ++i)
    drafts_.Add(work.base.entries()[i]->key(), work.base[i]);
  drafts_.discover = [this](std::string_view key, uint8_t db) { Discover(key, db); };
}

void BatchRun::Run() {
  work_.missed_by.clear();
  for (size_t i = 0; i < work_.batch.size(); ++i) {
    if (i > 0 && work_.base.size() > kGrownKeysMax) {
      Postpone(i);
    } else if (!work_.batch[i]->answered) {
      RunOne(*work_.batch[i]);
      if (has_met_long_) return;
    }
  }
  if (!missed_.empty() || work_.answered()) return;
  TakePages();
}

void BatchRun::RunOne(Operation& operation) {
  operation.outcome = Outcome::kDone;
  operation.is_recorded = false;
  if (!IsToRun(operation)) return;
  const SharedDrafts::How how{
      .may_undo = (work_.batch.size() > 1 || operation.job.attempt.is_retry) &&
                  operation.job.commands->MayComeBack(),
      .is_replica_away = is_replica_away_,
      .computed = operation.long_run.get()};
  const auto guess = [this](std::string_view key, uint8_t db) { return Guess(key, db); };
  if (operation.choices.seed == 0)
    operation.choices.seed = operation.request ^ parts_.node.clock.actor();
  NodePages pages(parts_.node.calls.pages(), turn_.topology(), turn_.now_ms, operation.choices,
                  [this](const std::string& record_key, uint32_t) { return FindPage(record_key); });
  pages.set_fuel_max(parts_.node.settings.loop_fuel_max);
  const bool counts = parts_.replier.Prepare(operation, drafts_, how, turn_, guess, &pages);
  if (pages.is_long()) return OnLong(operation);
  if (pages.missed() > 0 && !Sabotaged(parts_.node.settings.rules.void_missed_pages)) {
    std::ranges::move(pages.missed_keys(), std::back_inserter(missed_));
    return work_.missed_by.resize(missed_.size(), &operation);
  }
  if (counts || Sabotaged(parts_.node.settings.rules.widen_scripts)) return OnRan(operation);
  // What it has done stays in the drafts, as the best guess for those behind it.
  if (NoteMissed(operation)) return;
  // Behind one that has missed something its wants may rest on a wrong guess.
  if (missed_.empty()) SendBack(operation);
  drafts_.Undo();
}

// A marker overtakes nothing. That will not do where a read has met an undecided version; nor where
// another node's run of the same script, with other discovered keys, has to lose to this one.
void BatchRun::OnRan(Operation& operation) {
  has_retry_ = has_retry_ || (operation.job.attempt.is_retry &&
                              !Sabotaged(parts_.node.settings.rules.record_retries));
  const std::span<const size_t> touched = drafts_.touched();
  const std::span<const size_t> declared = touched.first(operation.job.commands->keys.size());
  const auto is_changed = [this](size_t place) { return drafts_[place].changed(); };
  const bool writes_only_others =
      operation.job.once.sent != 0 && declared.size() < touched.size() &&
      std::ranges::none_of(declared, is_changed) && std::ranges::any_of(touched, is_changed);
  if (operation.confirm || writes_only_others) may_mark_ = false;
  operation.is_recorded =
      operation.job.attempt.is_retry ||
      (!operation.job.attempt.empty() && std::ranges::any_of(touched, is_changed));
}

// A slow script runs at its coordinator, where it can be killed. A segment is split there.
void BatchRun::OnLong(Operation& operation) {
  if (operation.script == nullptr) {
    operation.long_run = std::make_shared<LongRun>();
    has_met_long_ = true;
    return;
  }
  operation.script->wants.time = true;
  if (missed_.empty()) SendBack(operation);
  drafts_.Undo();
}

// False: it wants what this primary cannot give.
bool BatchRun::NoteMissed(Operation& operation) {
  const ScriptWants& wants = operation.script->wants;
  const size_t keys =
      std::max(drafts_.touched().size(), operation.entries.size()) + wants.keys.size();
  if (!wants.AreOnlyKeys() || keys > kDiscoveredKeysMax || operation.misses == kMissesMax)
    return false;
  const size_t before = missed_.size();
  for (const ScriptWants::Key& key : wants.keys) {
    if (LocateKey(turn_.topology(), key.name, key.db, &missed_.emplace_back()) == work_.vnode)
      continue;
    missed_.resize(before);
    return false;
  }
  ++operation.misses;
  work_.missed_by.resize(missed_.size(), &operation);
  return true;
}

// With the keys that it has discovered here, which saves the coordinator a run.
void BatchRun::SendBack(Operation& operation) {
  ScriptWants& wants = operation.script->wants;
  const size_t declared = operation.job.commands->keys.size();
  for (size_t place :
       drafts_.touched().subspan(wants.source ? drafts_.touched().size() : declared)) {
    const std::string_view record_key = drafts_.KeyAt(place);
    wants.keys.push_back(
        {std::string(record_key.substr(kRecordKeyPrefixBytes)), FlaggedDbOf(record_key)});
  }
  if (operation.job.attempt.is_retry) return Commit(operation, Outcome::kWants, wants.Encode());
  parts_.replier.Answer(operation, Outcome::kWants, wants.Encode(), operation.undone, turn_);
}

void BatchRun::Postpone(size_t from) {
  for (; work_.batch.size() > from; work_.batch.pop_back()) {
    if (!work_.batch.back()->answered) parts_.queues.AddFirst(work_.batch.back());
  }
}

// Null: it is another vnode's, or not in memory.
CachedRecord* BatchRun::Find(std::string_view key, uint8_t db) {
  std::string record_key;
  if (LocateKey(turn_.topology(), key, db, &record_key) != work_.vnode) return nullptr;
  return parts_.stripe.Find(record_key);
}

void BatchRun::Discover(std::string_view key, uint8_t db) {
  if (drafts_.touched().size() >= kDiscoveredKeysMax) return;
  CachedRecord* entry = Find(key, db);
  if (entry == nullptr || parts_.node.cluster.IsDisplaced(entry->key())) return;
  const Rules& rules = parts_.node.settings.rules;
  const uint64_t since = parts_.grants.SinceOf(work_.vnode);
  const bool is_fresh = work_.replicas.size() == 1 || parts_.grants.IsFresh(work_.vnode) ||
                        (since != 0 && entry->fresh_since == since);
  if (is_fresh || Sabotaged(rules.discover_fresh)) Join(entry);
}

bool BatchRun::Join(CachedRecord* entry) {
  // The drafts point into the merged records, which must not move.
  if (work_.base.AnyDiffers()) return false;
  if (!parts_.queues.IsFree(entry) || !parts_.stripe.UndecidedOf(*entry).empty()) return false;
  parts_.queues.Take(entry, work_.number);
  work_.base.Add(entry);
  drafts_.Add(entry->key(), entry->record);
  return true;
}

NodePages::Lookup BatchRun::FindPage(const std::string& record_key) {
  const std::string_view name = std::string_view(record_key).substr(kRecordKeyPrefixBytes);
  if (const auto place = drafts_.Find(name, FlaggedDbOf(record_key))) {
    Draft& draft = drafts_[*place];
    if (!draft.changed()) return {&draft.record(), true};
    // By an earlier transaction of the batch, which its coordinator has computed.
    Record& changed = guesses_.emplace_front();
    if (const ValueView* const page = draft.value()) {
      changed.versions.push_back(
          VersionOf({}, Change::Put({page->kind, kNever, std::string(page->payload)}), true));
    }
    return {&changed, true};
  }
  const CachedRecord* entry = parts_.stripe.FindToRead(record_key);
  return {entry == nullptr ? nullptr : &entry->record};
}

void BatchRun::TakePages() {
  drafts_.ForChangedPages([this](std::string_view key, uint8_t db, const std::string* bytes) {
    std::optional<size_t> place = drafts_.Find(key, db);
    if (!place.has_value()) {
      CachedRecord* entry = Find(key, db);
      if (entry != nullptr && Join(entry)) place = drafts_.size() - 1;
    }
    if (!place.has_value()) {
      LocateKey(turn_.topology(), key, db, &missed_.emplace_back());
    } else if (!TakePreparedPage(work_.batch.front()->long_run.get(), bytes, drafts_[*place])) {
      TakePage(bytes, drafts_[*place]);
    }
  });
  const auto first = std::ranges::find(work_.batch, false, &Operation::answered);
  work_.missed_by.resize(missed_.size(), first->get());
}

const Record* BatchRun::Guess(std::string_view key, uint8_t db) {
  static const Record kNoRecord;
  if (drafts_.touched().size() >= kDiscoveredKeysMax) return &kNoRecord;
  const CachedRecord* entry = Find(key, db);
  return entry == nullptr ? &kNoRecord : &guesses_.emplace_front(entry->record);
}

}  // namespace kindred
