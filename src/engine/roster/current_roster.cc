#include "roster/current_roster.h"

#include <algorithm>
#include <utility>

#include "state/boot.h"

namespace kindred {
namespace {

std::string_view FirstLine(std::string_view text) { return text.substr(0, text.find('\n')); }

void SkipLine(std::string_view line, std::string_view* text) {
  text->remove_prefix(std::min(line.size() + 1, text->size()));
}

// A line is "user NAME RULE ...".
std::string_view UserNameIn(std::string_view line) {
  line.remove_prefix(line.find(' ') + 1);
  return line.substr(0, line.find(' '));
}

// The lines of both are sorted by name.
void NoteDeletedUsers(std::string_view before, std::string_view after, ExpectedRepeats& deleted) {
  if (before == after) return;
  while (!before.empty()) {
    const std::string_view old = FirstLine(before), kept = FirstLine(after);
    int order = after.empty() ? -1 : 0;
    if (!after.empty() && old != kept) order = UserNameIn(old).compare(UserNameIn(kept));
    if (order < 0) deleted.Add(UserNameIn(old));
    if (order <= 0) SkipLine(old, &before);
    if (order >= 0) SkipLine(kept, &after);
  }
}

void NoteChangedLibraries(const FunctionLibraries::Map& before, const FunctionLibraries::Map& after,
                          ExpectedRepeats& changed) {
  for (const auto& [name, library] : before) {
    if (!after.contains(name)) changed.Add(name);
  }
  for (const auto& [name, library] : after) {
    const auto old = before.find(name);
    if (old == before.end() || old->second->code != library->code) changed.Add(name);
  }
}

}  // namespace

CurrentRoster::CurrentRoster(const Deps& deps, const Roster& stored)
    : deps_(deps),
      suspends_expiry_(!stored.suspensions().empty()),
      refuses_writes_(stored.refuses_writes()),
      roster_(std::make_shared<const Roster>(stored)) {}

CurrentRoster::Snapshot CurrentRoster::snapshot() const {
  std::lock_guard lock(mutex_);
  return {roster_, generation_.load(std::memory_order_relaxed)};
}

std::optional<RosterVersion> CurrentRoster::told() const {
  if (deps_.cluster.view()->is_alone()) return std::nullopt;
  std::lock_guard lock(mutex_);
  if (roster_->time() == 0) return std::nullopt;
  return roster_->version();
}

uint64_t CurrentRoster::StoreLocked(Roster roster) {
  NoteDeletedUsers(roster_->users(), roster.users(), deleted_users_);
  roster_ = std::make_shared<const Roster>(std::move(roster));
  suspends_expiry_.store(!roster_->suspensions().empty(), std::memory_order_release);
  refuses_writes_ = roster_->refuses_writes();
  const auto libraries = deps_.scripts.libraries();
  deps_.scripts.set_libraries(roster_->functions());
  NoteChangedLibraries(libraries->all(), deps_.scripts.libraries()->all(), changed_libraries_);
  generation_.fetch_add(1, std::memory_order_release);
  return deps_.store.Commit(RosterBatch(*roster_));
}

std::optional<uint64_t> CurrentRoster::Change(uint64_t generation, std::string text,
                                              uint64_t now_ms) {
  std::lock_guard lock(mutex_);
  if (generation != generation_.load(std::memory_order_relaxed)) return std::nullopt;
  const uint64_t time = std::max(deps_.clock.Name(now_ms), roster_->time() + 1);
  return StoreLocked(Roster(time, std::move(text)));
}

void CurrentRoster::Note(const RosterVersion& version) {
  std::lock_guard lock(mutex_);
  noted_ = std::max(noted_, version);
}

bool CurrentRoster::is_behind() const {
  std::lock_guard lock(mutex_);
  return noted_ > roster_->version();
}

void CurrentRoster::Take(Roster roster) {
  std::lock_guard lock(mutex_);
  if (roster.version() > roster_->version()) StoreLocked(std::move(roster));
}

void CurrentRoster::Adopt(Roster roster) {
  const bool alone = deps_.cluster.view()->is_alone();
  std::lock_guard lock(mutex_);
  if (alone ? roster != *roster_ : roster.version() > roster_->version()) {
    StoreLocked(std::move(roster));
  }
}

}  // namespace kindred
