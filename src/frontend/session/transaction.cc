#include "session/transaction.h"

#include <algorithm>
#include <map>
#include <optional>
#include <span>
#include <utility>

#include "base/check.h"
#include "base/number.h"
#include "clients/session_errors.h"
#include "request/internal_commands.h"
#include "resp/reply_parser.h"
#include "script/eval_commands.h"

namespace kindred {
namespace {

// WATCH reads so many slots one after the other. More are read together, so many keys at a time.
constexpr size_t kSlotsInTurnMax = 8;
constexpr size_t kKeysOfStepMax = 1000;

// Collects slots: false as soon as there are two.
class OneSlot {
 public:
  explicit OneSlot(const Topology& topology) : topology_(topology) {}
  bool Add(std::string_view key) {
    const uint16_t slot = topology_.SlotOf(key);
    if (slot_.value_or(slot) != slot) return false;
    slot_ = slot;
    return true;
  }

 private:
  const Topology& topology_;
  std::optional<uint16_t> slot_;
};

bool ReadsKeyspace(const CommandRow& row) {
  return row.name == "dbsize" || row.name == "scan" || row.name == "keys" ||
         row.name == "randomkey" || row.name.ends_with("keysinslot");
}

bool ChangesFunctions(const CommandRow& row) {
  return row.name.starts_with("function|") && (row.flags & kFlagWrite) != 0;
}

bool ChangesScripts(const CommandRow& row) {
  return row.name == "script|load" || row.name == "script|flush" || ChangesFunctions(row);
}

bool ChangesIndexes(const CommandRow& row) {
  return (row.acl & kAclSearch) != 0 && (row.flags & kFlagWrite) != 0;
}

bool SplitsQueue(const Transaction::Queued& queued) {
  return queued.IsOrdered() && queued.Writes() && !ChangesFunctions(*queued.row) &&
         !ChangesIndexes(*queued.row);
}

// For commands without keys. One that is not known to be harmless counts as having an effect.
bool HasNoEffect(const CommandRow& row) {
  constexpr std::string_view kNames[] = {"ping",          "echo",          "time",
                                         "info",          "unwatch",       "wait",
                                         "waitaof",       "script|exists", "script|show",
                                         "function|list", "function|dump", "function|stats"};
  return ((row.flags & kFlagReadonly) != 0 && row.name != "ft.cursor") || ReadsKeyspace(row) ||
         std::ranges::count(kNames, row.name) > 0;
}

// It would show a later write if it ran behind that, or come too late for it. A change of the
// indexes would not: searches wait until the keys that exist have been indexed.
bool MustPrecedeWrites(const CommandRow& row) {
  constexpr std::string_view kNames[] = {"info",        "script|exists",  "script|show", "bgsave",
                                         "client|kill", "client|unblock", "config|set"};
  return ((row.acl & kAclSearch) != 0 && !ChangesIndexes(row)) ||
         std::ranges::count(kNames, row.name) > 0;
}

// Where the commands of one kind stand in the queue.
class QueuePlaces {
 public:
  void Add(size_t index) {
    first_ = std::min(first_, index);
    last_ = index;
  }
  bool AnyBefore(size_t index) const { return first_ < index; }
  bool AnyAfter(size_t index) const { return last_ > index; }

 private:
  size_t first_ = SIZE_MAX;
  size_t last_ = 0;
};

// The commands from `begin` to before `end`, among which none splits the queue: which of them run
// before their compound, in it, and behind it.
class QueuePart {
 public:
  // `is_watched`: the compound can fail for a watch.
  QueuePart(std::span<const Transaction::Queued> queue, size_t begin, size_t end, bool is_watched)
      : queue_(queue), is_watched_(is_watched), first_(begin) {
    bool has_effect = false;
    for (size_t i = begin; i < end && !queue[i].IsOnKeys(); ++i) {
      has_effect = has_effect || (!queue[i].denied && !HasNoEffect(*queue[i].row));
      if (!queue[i].IsOrdered()) continue;
      is_reordered_ = is_watched && has_effect;
      if (!is_reordered_) first_ = i + 1;
    }
    bool follows_index_change = false;
    for (size_t i = first_; i < end; ++i) {
      if (queue[i].IsOnKeys()) {
        AddOnKeys(*queue[i].row, i);
        is_reordered_ = is_reordered_ || follows_index_change;
      } else if (queue[i].IsOrdered() && ChangesIndexes(*queue[i].row)) {
        follows_index_change = true;
      }
    }
  }

  size_t first() const { return first_; }

  bool IsInCompound(size_t i) const {
    return queue_[i].IsOnKeys() ||
           (i >= first_ && on_keys_.AnyAfter(i) && ReadsKeyspace(*queue_[i].row));
  }

  // REQUIRES, for both: !IsInCompound(i)
  bool RunsBefore(size_t i) const {
    const CommandRow& row = *queue_[i].row;
    return i < first_ || (!is_watched_ && ChangesScripts(row) && UsersOf(row).AnyAfter(i));
  }

  // Empty: it can run where RunsBefore says.
  std::string_view WhyRefused(size_t i) const {
    const CommandRow& row = *queue_[i].row;
    if (i < first_ || !queue_[i].IsOrdered()) return {};
    if (ChangesScripts(row)) {
      const bool only_adds = row.name == "script|load";
      if (!(only_adds ? by_sha_ : UsersOf(row)).AnyAfter(i)) return {};
      if (!only_adds && UsersOf(row).AnyBefore(i)) return "between two scripts that it concerns";
      return is_watched_ ? "before a script that it concerns while keys are watched" : "";
    }
    if (row.name == "ft.dropindex" && queue_[i].args.args().size() > 2 && on_keys_.AnyAfter(i)) {
      return on_keys_.AnyBefore(i) ? "with DD between commands on keys"
                                   : "with DD before a command on keys while keys are watched";
    }
    if (is_reordered_ && MustPrecedeWrites(row) && writes_.AnyAfter(i))
      return "before a write in this transaction";
    return {};
  }

 private:
  void AddOnKeys(const CommandRow& row, size_t i) {
    on_keys_.Add(i);
    if ((row.flags & kFlagReadonly) == 0) writes_.Add(i);
    if (!IsClientScript(row)) return;
    (row.name.starts_with("fcall") ? calls_ : evals_).Add(i);
    if (row.name.starts_with("evalsha")) by_sha_.Add(i);
  }
  const QueuePlaces& UsersOf(const CommandRow& change) const {
    return ChangesFunctions(change) ? calls_ : evals_;
  }

  const std::span<const Transaction::Queued> queue_;
  const bool is_watched_;
  size_t first_;  // Of the compound: behind the ordered commands that keep their place.
  // For a watch or a change of the indexes, an ordered command runs behind later commands on keys.
  bool is_reordered_ = false;
  QueuePlaces on_keys_, writes_, evals_, by_sha_, calls_;
};

bool IsNil(std::string_view reply) { return reply.starts_with("*-1") || reply.starts_with("_"); }

}  // namespace

bool Transaction::NoteWatched(std::string_view key, uint8_t db) {
  const bool is_new = watched_keys_.emplace(key, db).second;
  if (is_new) watched_bytes_ += key.size();
  return is_new;
}

// A watched key's name is in `watches`, in `watched_keys_` and in its stripe.
size_t Transaction::MemoryBytes() const {
  return queue.size() * sizeof(Queued) + queued_bytes +
         watches.size() * (sizeof(Watched) + sizeof(AbsenceWatch)) + 3 * watched_bytes_;
}

bool Transaction::IsOfOneSlot(const Topology& topology) const {
  OneSlot slot(topology);
  for (const Queued& queued : queue) {
    if (queued.command != nullptr) continue;
    const Args args = queued.args.args();
    const KeyRange keys = KeysOf(*queued.row, args);
    for (size_t i = 0; i < keys.count; ++i) {
      if (!slot.Add(args[keys.At(i)])) return false;
    }
  }
  return std::all_of(watches.begin(), watches.end(),
                     [&](const Watched& watched) { return slot.Add(watched.key); });
}

bool Transaction::WasAbsentKeyWritten(uint64_t now_ms) const {
  return std::ranges::any_of(watches, [now_ms](const Watched& watched) {
    return watched.absence != nullptr && watched.absence->WasWritten(watched.state, now_ms);
  });
}

void Transaction::PlanCompounds(uint8_t db, bool may_select) {
  SetDatabases(db, may_select);
  steps.clear();
  size_t begin = 0;
  for (size_t i = 0; i < queue.size(); ++i) {
    if (!SplitsQueue(queue[i])) continue;
    PlanPart(begin, i, /*written=*/begin > 0);
    steps.push_back(StepOf(i));
    begin = i + 1;
  }
  PlanPart(begin, queue.size(), /*written=*/begin > 0);
}

// What stands from `begin` to before `end`: a compound, and around it what has no keys. `written`:
// something before it writes.
void Transaction::PlanPart(size_t begin, size_t end, bool written) {
  const QueuePart part(queue, begin, end, !written && !watches.empty());
  std::vector<Step> before, behind;
  bool writes_before = false;
  for (size_t i = begin; i < end; ++i) {
    Queued& queued = queue[i];
    if (queued.denied) continue;
    queued.in_compound = overlaps || part.IsInCompound(i);
    if (queued.in_compound) continue;
    if (const std::string_view why = part.WhyRefused(i); !why.empty() && outcome.empty())
      ReplyWriter(&outcome, queued.protocol)
          .Error(MisplacedInTransaction(queued.called->name, why));
    const bool is_before = part.RunsBefore(i);
    writes_before = writes_before || (is_before && queued.Writes());
    (is_before ? before : behind).push_back(StepOf(i));
  }
  if (!before.empty()) PlanCompound(begin, begin, written);
  steps.insert(steps.end(), before.begin(), before.end());
  PlanCompound(part.first(), end, written || writes_before);
  steps.insert(steps.end(), behind.begin(), behind.end());
}

void Transaction::PlanCompound(size_t begin, size_t end, bool written) {
  Step compound{Step::What::kCompound, begin, {}, end, !written};
  for (size_t i = 0; i < watches.size() && !written; ++i) compound.watched.push_back(i);
  if (!compound.watched.empty() || !CommandsOf(compound).empty())
    steps.push_back(std::move(compound));
}

// As the SELECTs of the queue will have it, the denied ones left out.
uint8_t Transaction::Queued::DbAfter(uint8_t selected, bool may_select) const {
  if (denied || row->name != "select" || !may_select) return selected;
  const auto number = ParseInt64(args.args()[1]);
  const bool known = number && *number >= 0 && *number < static_cast<int64_t>(kDatabases);
  return known ? static_cast<uint8_t>(*number) : selected;
}

void Transaction::SetDatabases(uint8_t db, bool may_select) {
  for (Queued& queued : queue) {
    queued.db = db;
    db = queued.DbAfter(db, may_select);
  }
}

Transaction::Step Transaction::StepOf(size_t index) const {
  const bool is_session = queue[index].command != nullptr;
  return {is_session ? Step::What::kSession : Step::What::kCommand, index, {}};
}

void Transaction::PlanWatch(size_t from, const ClusterView& view) {
  std::map<uint16_t, std::vector<size_t>> by_slot;
  for (size_t i = from; i < watches.size(); ++i)
    by_slot[view.topology().SlotOf(watches[i].key)].push_back(i);
  steps.clear();
  for (const auto& [slot, places] : by_slot) {
    for (const size_t place : places) {
      const bool begins_step = steps.empty() || steps.back().watched.size() == kKeysOfStepMax ||
                               (by_slot.size() <= kSlotsInTurnMax && place == places.front());
      if (begins_step) steps.push_back({Step::What::kRecords, 0, {}});
      steps.back().watched.push_back(place);
    }
  }
}

void Transaction::FillCompound(Request* compound) {
  const Step& step = steps[done];
  compound->multi = true;
  compound->traced = traced;
  if (step.what == Step::What::kRecords) {
    record_args_.clear();
    record_args_.reserve(step.watched.size());
    for (size_t i : step.watched) {
      record_args_.push_back({RecordRow().name, watches[i].key, kOutlineWord});
      compound->commands.push_back({&RecordRow(), record_args_.back(), watches[i].db});
    }
    return;
  }
  for (const Queued* queued : CommandsOf(step)) {
    const auto protocol =
        static_cast<uint8_t>(queued->protocol == compound->protocol ? 0 : queued->protocol);
    compound->commands.push_back({queued->row, queued->args.args(), queued->db, protocol});
  }
  for (size_t i : step.watched) {
    const Watched& watched = watches[i];
    compound->watches.push_back({watched.key, watched.db, watched.state, watched.seen_in});
    if (watched.absence != nullptr)
      watched.absence->RuleOutFlushes(&compound->watches.back().state);
  }
}

std::vector<Transaction::Queued*> Transaction::CommandsOf(const Step& step) {
  std::vector<Queued*> commands;
  for (size_t i = step.index; i < step.end; ++i) {
    if (queue[i].in_compound) commands.push_back(&queue[i]);
  }
  return commands;
}

void Transaction::TakeCompoundReply(std::string_view reply, uint64_t time_ms) {
  const Step& step = steps[done];
  const bool is_error = reply.starts_with('-');
  if (IsNil(reply) || (is_error && step.ends_all)) {
    outcome = reply;
    return;
  }
  if (is_error) {
    for (Queued* queued : CommandsOf(step)) queued->reply = reply;
    return;
  }
  const std::vector<std::string_view> elements = ReplyElements(reply);
  if (step.what == Step::What::kRecords) {
    CHECK(elements.size() == step.watched.size());
    for (size_t i = 0; i < elements.size(); ++i) {
      Record record;
      const bool is_record = RecordOfReply(elements[i], &record);
      CHECK(is_record);
      Watched& watched = watches[step.watched[i]];
      watched.absence->OnRead(record);
      if (NewestLive(record, time_ms) != nullptr) watched.absence.reset();
      watched.state = WatchedState::Of(record, time_ms);
      watched.record = record;
      for (Version& version : watched.record.versions) version.Bury();
    }
    return;
  }
  size_t next = 0;
  for (Queued* queued : CommandsOf(step)) {
    const std::string_view element = elements.at(next++);
    queued->reply = queued->follow_up != nullptr ? queued->follow_up->OnReply(element) : element;
  }
}

std::string Transaction::Reply(int protocol) const {
  std::string bytes;
  ReplyWriter writer(&bytes, protocol);
  if (!outcome.empty() && !IsNil(outcome)) return outcome;
  if (!is_exec) {
    writer.Simple("OK");
  } else if (!outcome.empty()) {
    writer.NilArray();
  } else {
    writer.Array(queue.size());
    for (const Queued& queued : queue) writer.Raw(queued.reply);
  }
  return bytes;
}

void Transaction::Clear() { *this = Transaction(); }

void Transaction::ClearButWatches() {
  Transaction before = std::exchange(*this, Transaction());
  watches = std::move(before.watches);
  watched_keys_ = std::move(before.watched_keys_);
  watched_bytes_ = before.watched_bytes_;
}

}  // namespace kindred
