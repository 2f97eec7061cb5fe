#include "node/forward.h"

#include <algorithm>
#include <vector>

#include "node/locate.h"
#include "replica/stripe.h"
#include "store/keys.h"

namespace kindred {
namespace {

bool MayBeForwarded(const GroupRequest::Command& command) {
  const CommandRow* row = command.row;
  if (row == nullptr || !row->ArityFits(command.args.size()) || command.db > kOwnDatabase) {
    return false;
  }
  if (row->kind == RowKind::kScript) return row->script != nullptr;
  return row->kind < RowKind::kScript && KeysOf(*row, command.args).count > 0;
}

}  // namespace

Forward ForwardOf(const Job& job, uint64_t now_ms) {
  const Commands& commands = *job.commands;
  Forward forward;
  forward.deadline_in_ms = job.deadline_ms - std::min(job.deadline_ms, now_ms);
  forward.writer = job.writer;
  forward.protocol = static_cast<uint8_t>(commands.protocol);
  forward.multi = commands.multi;
  forward.write_level = job.consistency.write.ToString();
  forward.strict = job.consistency.strict;
  forward.context = job.consistency.context;
  forward.decision = commands.decision;
  for (const Commands::Command& command : commands.list) {
    Forward::Command& into = forward.commands.emplace_back();
    into.db = command.db;
    for (std::string_view arg : command.args.args()) into.args.emplace_back(arg);
  }
  for (const Commands::Watch& watch : commands.watches) {
    forward.watches.push_back({commands.keys[watch.key], watch.seen, watch.existed});
  }
  return forward;
}

std::optional<Job> JobOf(const Forward& forward, const CommandTable& table,
                         const Topology& topology, uint64_t now_ms) {
  const std::optional<Level> level = Level::Parse(forward.write_level, false);
  const bool is_empty = forward.commands.empty() && forward.watches.empty();
  if (!level.has_value() || is_empty || forward.protocol < 2 || forward.protocol > 3) return {};
  absl::InlinedVector<absl::InlinedVector<std::string_view, 6>, 1> words(forward.commands.size());
  absl::InlinedVector<GroupRequest::Command, 1> list;
  for (const Forward::Command& command : forward.commands) {
    auto& args = words[list.size()];
    args.assign(command.args.begin(), command.args.end());
    list.push_back({args.empty() ? nullptr : table.FindFor(args), args, command.db});
    if (!MayBeForwarded(list.back())) return {};
  }
  std::vector<GroupRequest::Watch> watches;
  for (const Forward::Watch& watch : forward.watches) {
    const auto parts = SplitRecordKey(watch.key);
    if (!parts.has_value() || parts->db >= Stripe::kDatabases) return {};
    watches.push_back({parts->key, parts->db, watch.seen, watch.existed});
  }
  Job job{
      LocateCommands(topology, list, watches, forward.multi, forward.protocol, forward.decision)};
  job.consistency.write = *level;
  job.consistency.strict = forward.strict;
  job.consistency.context = forward.context;
  job.deadline_ms = now_ms + forward.deadline_in_ms;
  job.writer = forward.writer;
  return job;
}

}  // namespace kindred
