#include "pipeline/scheduler.h"

#include <algorithm>
#include <iterator>
#include <span>
#include <utility>

#include "absl/container/flat_hash_set.h"

namespace kindred {
namespace {

// The dependencies are made anew when they have so many more ended commands than others.
constexpr size_t kEndedMax = 64;

constexpr size_t kTransactionRounds = 2;
// A segment may be one key wider after so many commands.
constexpr double kCommandsPerWidth = 32;

// In round trips. Beside other requests each key costs a whole one more, up to some for each of
// them, so that only a pipeline that is much longer than their number is worth it. `strict_keys` of
// them cost half of that, as in strict order nothing else could run beside their commands.
double CostOfTransaction(size_t width, size_t strict_keys, size_t load) {
  constexpr double kKeysPerRound = 16;
  constexpr size_t kKeysPerRequest = 4;
  return static_cast<double>(kTransactionRounds +
                             std::min(width - strict_keys / 2, kKeysPerRequest * load)) +
         static_cast<double>(width) / kKeysPerRound;
}

}  // namespace

Scheduler::Scheduler(const Rules& rules) : known_(rules) {}

class Scheduler::Draft {
 public:
  // False: it does not fit, and no later command is to be added.
  bool Add(Command& command) {
    const Footprint& next = command.footprint;
    const size_t keys_before = keys_.size();
    for (const Footprint::Key& key : next.keys) keys_.insert(key.hash);
    if (!next.is_ordered || next.OnlySlot() != Footprint::kNoSlot) {
      width_ += keys_.size() - keys_before;
      if (next.follows_messages && next.scripts == 0) strict_keys_ += keys_.size() - keys_before;
    }
    scripts_ += next.scripts;
    bytes_ += next.bytes;
    commands_max_ = std::min(commands_max_, command.together_max);
    const bool fits =
        commands_.empty() ||
        (commands_.size() < commands_max_ && keys_.size() <= kKeysMax && scripts_ <= kScriptsMax &&
         bytes_ <= kBytesMax && next.terms == commands_.front()->footprint.terms);
    if (fits) commands_.push_back(&command);
    return fits;
  }

  std::span<Command* const> commands() const { return commands_; }
  size_t width() const { return width_; }
  size_t strict_keys() const { return strict_keys_; }

 private:
  absl::InlinedVector<Command*, 1> commands_;
  absl::flat_hash_set<uint32_t> keys_;
  size_t width_ = 0;
  size_t strict_keys_ = 0;
  size_t scripts_ = 0;
  size_t bytes_ = 0;
  size_t commands_max_ = kCommandsMax;
};

void Scheduler::AddStarted(uint64_t id, Footprint command) {
  known_.AddStarted(command);
  Add({id, std::move(command), /*is_started=*/true});
}

void Scheduler::AddWaiting(uint64_t id, Footprint command) {
  known_.Add(command, Dependencies::kLater);
  Add({id, std::move(command)});
  ++waiting_;
  has_changed_ = true;
}

void Scheduler::Add(Command command) {
  const uint64_t id = command.id;
  by_id_[id] = commands_.insert(commands_.end(), std::move(command));
}

void Scheduler::OnEnded(uint64_t id) {
  commands_.erase(by_id_.extract(id).mapped());
  has_changed_ = true;
  width_max_ = std::min<double>(width_max_ + 1 / kCommandsPerWidth, kKeysMax);
  if (!commands_.empty() && (waiting_ > 0 || ++ended_ <= commands_.size() + kEndedMax)) return;
  known_.Clear();
  ended_ = 0;
  for (const Command& command : commands_) known_.AddStarted(command.footprint);
}

void Scheduler::OnRefused(const Segment& segment) {
  if (segment.no_wait())
    width_max_ = static_cast<double>(std::max(segment.width / 2, kNarrowWidthMax));
  for (const uint64_t id : segment.ids) {
    Command& command = *by_id_.at(id);
    command.is_started = false;
    command.together_max = segment.ids.size() / 2;
    known_.Add(command.footprint, Dependencies::kLater);
  }
  waiting_ += segment.ids.size();
  has_changed_ = true;
}

std::vector<Scheduler::Segment> Scheduler::TakeReady(size_t load) {
  std::vector<Segment> ready;
  if (!std::exchange(has_changed_, false) || waiting_ == 0) return ready;
  if (waiting_ > kTransactionRounds) TakeTransaction(load, &ready);
  TakeBySlot(&ready);
  return ready;
}

// Of the commands that depend on nothing that runs, it takes the beginning that saves most.
void Scheduler::TakeTransaction(size_t load, std::vector<Segment>* ready) {
  known_.Clear();
  Draft draft;
  int rounds = 0;
  double most_saved = 0;
  size_t taken = 0, width = 0;
  for (Command& command : commands_) {
    if (known_.is_closed()) break;
    const Footprint& footprint = command.footprint;
    if (command.is_started) {
      known_.AddStarted(footprint);
      continue;
    }
    const int round =
        footprint.may_join ? known_.RoundOf(footprint, footprint.OnlySlot()) : Dependencies::kLater;
    known_.Add(footprint, round);
    if (round == Dependencies::kLater) continue;
    if (!draft.Add(command) || static_cast<double>(draft.width()) > width_max_) break;
    rounds = std::max(rounds, round + 1);
    const double saved = rounds - CostOfTransaction(draft.width(), draft.strict_keys(), load);
    // A command that adds nothing to the cost would cost a round afterwards.
    if (saved <= 0 || saved < most_saved - 1) continue;
    most_saved = std::max(most_saved, saved);
    taken = draft.commands().size();
    width = draft.width();
  }
  if (taken == 0) return;
  Segment& segment = ready->emplace_back();
  segment.width = width;
  for (Command* command : draft.commands().first(taken)) {
    Start(*command);
    segment.ids.push_back(command->id);
  }
}

void Scheduler::TakeBySlot(std::vector<Segment>* ready) {
  struct Lane {
    Draft draft;
    size_t segment = 0;  // in `ready`
  };
  absl::flat_hash_map<uint16_t, Lane> lanes;
  known_.Clear();
  for (Command& command : commands_) {
    if (known_.is_closed()) break;
    const Footprint& footprint = command.footprint;
    const uint16_t slot = footprint.may_join ? footprint.OnlySlot() : Footprint::kNoSlot;
    if (command.is_started) {
      known_.AddStarted(footprint);
    } else if (known_.RoundOf(footprint, slot) > 0) {
      known_.Add(footprint, Dependencies::kLater);
    } else if (slot == Footprint::kNoSlot) {
      known_.AddStarted(footprint);
      Start(command);
      ready->push_back({.ids = {command.id}});
    } else {
      Lane& lane = lanes.try_emplace(slot, Lane{{}, ready->size()}).first->second;
      const bool fits = lane.draft.Add(command);
      known_.Add(footprint, fits ? 0 : Dependencies::kLater);
      if (!fits) continue;
      if (lane.segment == ready->size()) ready->emplace_back();
      Start(command);
      (*ready)[lane.segment].ids.push_back(command.id);
    }
  }
  ended_ = 0;
}

void Scheduler::Start(Command& command) {
  command.is_started = true;
  --waiting_;
}

bool Scheduler::writes(uint64_t id) const { return by_id_.at(id)->footprint.writes; }

}  // namespace kindred
