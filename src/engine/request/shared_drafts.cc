#include "request/shared_drafts.h"

#include <algorithm>

#include "base/check.h"
#include "causal/collection_head.h"
#include "command/run_command.h"
#include "merging/merge_siblings.h"
#include "request/internal_commands.h"
#include "store/keys.h"

namespace kindred {

SharedDrafts::SharedDrafts(const Rules& rules, uint64_t now_ms) : rules_(rules), now_ms_(now_ms) {}

void SharedDrafts::Add(std::string_view record_key, const Record& record) {
  Slot slot{record_key, Draft(record, now_ms_)};
  if (run_ == 0) return given_.push_back(std::move(slot));
  discovered_.push_back(std::make_unique<Slot>(std::move(slot)));
}

// By name, which stays the same when a key gets another slot.
std::optional<size_t> SharedDrafts::Find(std::string_view key, uint8_t db) {
  for (; indexed_ < size(); ++indexed_) {
    const KeyDraft each = KeyDraftAt(indexed_);
    places_.try_emplace({each.name, each.db}, indexed_);
  }
  const auto found = places_.find(std::pair(key, db));
  return found == places_.end() ? std::nullopt : std::optional(found->second);
}

size_t SharedDrafts::PlaceOf(std::string_view record_key, size_t hint) {
  if (hint < size() && KeyAt(hint) == record_key) return hint;
  const auto place = Find(record_key.substr(kRecordKeyPrefixBytes), FlaggedDbOf(record_key));
  CHECK(place.has_value());
  return *place;
}

KeyDraft SharedDrafts::KeyDraftAt(size_t place) {
  Slot& slot = At(place);
  return {slot.record_key.substr(kRecordKeyPrefixBytes), FlaggedDbOf(slot.record_key), &slot.draft};
}

void SharedDrafts::Touch(size_t place) {
  Slot& slot = At(place);
  if (std::exchange(slot.run, run_) == run_) return;
  touched_.push_back(place);
  if (how_.may_undo) before_.push_back(slot.draft);
  if (how_.may_weigh) bytes_before_.push_back(BytesAt(place));
}

// Pages count with their owner.
size_t SharedDrafts::BytesAt(size_t place) {
  Slot& slot = At(place);
  const ValueView* const value = IsPageKey(slot.record_key) ? nullptr : slot.draft.value();
  if (value == nullptr) return 0;
  return slot.record_key.size() + value->payload.size() +
         CollectionHead::Of(value->kind, value->payload).page_bytes;
}

SharedDrafts::Balance SharedDrafts::Weigh() {
  Balance balance;
  for (size_t i = 0; i < bytes_before_.size(); ++i) {
    const size_t before = bytes_before_[i], after = BytesAt(touched_[i]);
    balance.added_bytes += after - std::min(before, after);
    balance.freed_bytes += before - std::min(before, after);
  }
  return balance;
}

void SharedDrafts::Undo() {
  if (Sabotaged(rules_.undo_void_runs)) return;
  for (size_t i = 0; i < before_.size(); ++i) At(touched_[i]).draft = std::move(before_[i]);
  before_.clear();
}

bool SharedDrafts::Run(const Commands& commands, Call call, How how, std::string* bytes) {
  ++run_;
  how_ = how;
  touched_.clear();
  before_.clear();
  bytes_before_.clear();
  for (size_t i = 0; i < commands.keys.size(); ++i) Touch(PlaceOf(commands.keys[i], i));
  CHECK(touched_.size() == commands.keys.size());

  ReplyWriter reply(bytes, commands.protocol);
  if (!WatchesHold(commands, call)) {
    reply.NilArray();
    return true;
  }
  if (how.computed != nullptr) {
    TakeComputed(*how.computed, call, reply);
    return true;
  }
  call.unguarded_dot = how.unguarded_dot;
  call.is_replica_away = how.is_replica_away;
  for (size_t place : touched_) Merge(place, commands, call);
  if (call.script == nullptr) return RunEach(commands, call, bytes);
  Offer(commands, call);
  const bool counts = RunEach(commands, call, bytes);
  call.script->discover = nullptr;
  return counts;
}

void SharedDrafts::TakeComputed(const LongRun& run, const Call& call, ReplyWriter& reply) {
  for (size_t i = 0; i < run.changes.size(); ++i) {
    Draft& draft = At(touched_[i]).draft;
    draft.Take(run.changes[i], /*buries=*/true);
    draft.TakePages(run.pages[i]);
  }
  reply.Raw(run.reply);
  if (call.lookups != nullptr) *call.lookups = run.lookups;
  if (call.events != nullptr) *call.events = run.events;
}

bool SharedDrafts::WatchesHold(const Commands& commands, const Call& call) {
  return std::ranges::all_of(commands.watches, [&](const Commands::Watch& watch) {
    const uint8_t db = DbOf(commands.keys[watch.key]);
    if (call.flushed != nullptr && watch.state.IsFlushedBy((*call.flushed)(db))) return false;
    const Draft& draft = At(touched_[watch.key]).draft;
    if (draft.changed() && !Sabotaged(rules_.batch_watches)) return false;
    return watch.state.IsUnchanged(draft.record(), now_ms_);
  });
}

// Not what looks at siblings or replaces some of them, nor a node's own command: that has been
// computed from the record as it is.
bool SharedDrafts::SeeMerged(const Commands& commands) const {
  return !Sabotaged(rules_.merge_edits) &&
         std::ranges::any_of(commands.list, [this](const Commands::Command& command) {
           const CommandRow& row = *command.row;
           if ((row.flags & kFlagCollection) != 0 || row.kind == RowKind::kScript) return true;
           return !how_.buries && row.kind != RowKind::kRecordRead && !row.name.starts_with('_');
         });
}

void SharedDrafts::Merge(size_t place, const Commands& commands, const Call& call) {
  if (NeedsMerge(At(place).draft.record()) && SeeMerged(commands))
    MergeSiblings(KeyDraftAt(place), call);
}

void SharedDrafts::Offer(const Commands& commands, const Call& call) {
  ScriptContext& script = *call.script;
  script.discover = [this, &commands, &call](std::string_view key, uint8_t db) {
    std::optional<size_t> place = Find(key, db);
    if (!place.has_value() && discover != nullptr) {
      discover(key, db);
      place = Find(key, db);
      if (place.has_value() && call.script->queries != nullptr)
        call.script->drafts.push_back(KeyDraftAt(*place));
    }
    if (!place.has_value()) return KeyDraft();
    Touch(*place);
    Merge(*place, commands, call);
    return KeyDraftAt(*place);
  };
  if (script.queries == nullptr) return;
  for (size_t place = 0; place < size(); ++place) script.drafts.push_back(KeyDraftAt(place));
}

// Behind a script that lacks only keys the others run as well, so that all are missed at once.
bool SharedDrafts::RunEach(const Commands& commands, Call call, std::string* bytes) {
  size_t room = commands.reply_bytes_max;
  if (commands.multi) ReplyWriter(bytes, commands.protocol).Array(commands.list.size());
  call.may_block = !commands.multi;
  absl::InlinedVector<Draft*, 4> keys;
  for (size_t i = 0; i < commands.list.size(); ++i) {
    const Commands::Command& command = commands.list[i];
    const CommandRow& row = *command.row;
    call.db = command.db;
    keys.clear();
    for (size_t key : command.keys) keys.push_back(&At(touched_[key]).draft);
    // Of a command that was split this is one key, and the whole has been looked at.
    const bool is_on_one_key = !commands.multi && row.kind < RowKind::kManyKeys && keys.size() == 1;
    ReplyWriter reply(bytes, command.protocol != 0 ? command.protocol : commands.protocol, room);
    const bool has_wanted = call.script != nullptr && !call.script->missing_inputs.empty();
    if (is_on_one_key && &row == &ExpireRow()) {
      RunExpire(command.args.args(), *keys.front(), call, reply);
    } else if (is_on_one_key) {
      RunOnKey(row, command.args.args(), *keys.front(), call, how_.buries, reply);
    } else {
      RunCommand(row, command.args.args(), keys, call, reply);
    }
    room = reply.room();
    reply.Finish();
    if (is_on_one_key || call.script == nullptr) continue;
    MissingInputs& missing_inputs = call.script->missing_inputs;
    if (!has_wanted || !missing_inputs.AreOnlyKeys()) missing_inputs.command = i;
    if (!missing_inputs.AreOnlyKeys()) break;
  }
  return call.script == nullptr || call.script->missing_inputs.empty();
}

void SharedDrafts::ForChangedPages(
    absl::FunctionRef<void(std::string_view key, uint8_t db, const std::string* bytes)> visit) {
  for (size_t place = 0, owners = size(); place < owners; ++place) {
    const KeyDraft owner = KeyDraftAt(place);
    const PageChanges& changes = owner.draft->pages();
    const uint8_t db = owner.db | kPageFlag;
    for (const auto& [number, bytes] : changes.pages)
      visit(PageName{changes.tree, number, changes.owner}.Encode(), db, bytes.get());
  }
}

bool SharedDrafts::AnyChanged() {
  for (size_t place = 0; place < size(); ++place) {
    if (At(place).draft.changed()) return true;
  }
  return false;
}

std::vector<Change> SharedDrafts::TakeChanges() {
  std::vector<Change> changes;
  changes.reserve(size());
  for (size_t place = 0; place < size(); ++place) changes.push_back(At(place).draft.TakeChange());
  return changes;
}

}  // namespace kindred
