#include "coordinator/pipelined_scripts.h"

#include <memory>
#include <string>
#include <utility>

#include "base/check.h"
#include "coordinator/group_run.h"
#include "request/locate.h"
#include "resp/reply_parser.h"

namespace kindred {
namespace {

// Of the arguments of those that go together, but for the last.
constexpr size_t kBytesTogetherMax = size_t{1} << 20;

size_t BytesOf(const Job& job) {
  size_t bytes = 0;
  for (std::string_view arg : job.commands->list.front().args.args()) bytes += arg.size();
  return bytes;
}

bool AreOnSameTerms(const Job& a, const Job& b) {
  return a.commands->keys == b.commands->keys && a.commands->protocol == b.commands->protocol &&
         a.consistency == b.consistency && a.writer == b.writer;
}

}  // namespace

void PipelinedScripts::Add(uint64_t before, uint64_t id, Job job, const Turn& turn) {
  const bool is_only = behind_.try_emplace(before, Waiting{id, std::move(job), turn.now_ms}).second;
  CHECK(is_only);
}

std::vector<PipelinedScripts::Waiting> PipelinedScripts::TakeBehind(uint64_t id, const Turn& turn) {
  std::vector<Waiting> scripts;
  size_t bytes = 0;
  for (auto next = behind_.find(id); next != behind_.end();
       next = behind_.find(scripts.back().id)) {
    Waiting& waiting = next->second;
    const bool is_room = scripts.size() < kScriptsTogetherMax && bytes < kBytesTogetherMax;
    const bool joins = scripts.empty() || (is_room && !scripts.front().goes_alone &&
                                           AreOnSameTerms(scripts.front().job, waiting.job));
    if (!joins) break;
    bytes += BytesOf(waiting.job);
    waiting.job.deadline_ms += turn.now_ms - std::exchange(waiting.since_ms, turn.now_ms);
    scripts.push_back(std::move(waiting));
    behind_.erase(next);
  }
  return scripts;
}

void PipelinedScripts::Send(std::vector<Waiting> scripts, const Turn& turn) {
  if (scripts.size() == 1) return SendAlone(std::move(scripts.front().job), turn);
  std::vector<GroupRequest::Command> commands;
  for (const Waiting& each : scripts) {
    const Commands::Command& command = each.job.commands->list.front();
    commands.push_back({command.row, command.args.args(), command.db});
  }
  const Job& first = scripts.front().job;
  Job together = first.Part(
      LocateCommands(turn.topology(), commands, {}, /*multi=*/true, first.commands->protocol), {});
  together.then = [this, all = std::move(scripts)](JobResult&& result, const Turn& then) mutable {
    OnRan(std::move(all), result, then);
  };
  parts_.router.Send(std::move(together), {}, turn);
}

void PipelinedScripts::OnRan(std::vector<Waiting> scripts, const JobResult& result,
                             const Turn& turn) {
  if (result.outcome == Outcome::kWants) {
    for (size_t i = 1; i < scripts.size(); ++i) {
      scripts[i].goes_alone = true;
      behind_.emplace(scripts[i - 1].id, std::move(scripts[i]));
    }
    return SendAlone(std::move(scripts.front().job), turn);
  }
  // An error is that of all.
  const auto replies = result.reply.starts_with('*')
                           ? ReplyElements(result.reply)
                           : std::vector<std::string_view>(scripts.size(), result.reply);
  CHECK(replies.size() == scripts.size());
  for (size_t i = 0; i < scripts.size(); ++i) {
    const Lookups lookups = i == 0 ? result.lookups : Lookups();
    scripts[i].job.then({result.outcome, result.after, std::string(replies[i]), lookups}, turn);
  }
}

void PipelinedScripts::SendAlone(Job job, const Turn& turn) {
  std::make_shared<GroupRun>(parts_, std::move(job))->Run(turn);
}

}  // namespace kindred
