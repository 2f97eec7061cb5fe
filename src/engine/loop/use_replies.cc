#include "loop/use_replies.h"

#include <memory>
#include <optional>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "resp/errors.h"
#include "resp/reply_parser.h"

namespace kindred {
namespace {

struct UseReplies {
  std::string ReplyOf(const CommandRow& row, const KeyUsage& usage) const {
    std::string reply;
    ReplyWriter writer(&reply, commands->protocol);
    if ((row.name == "object|freq") != by_frequency) {
      writer.Error(by_frequency ? kLfu : kNoLfu);
    } else {
      writer.Integer(by_frequency ? usage.counter / KeyUsage::kUnit : usage.idle_tenths_min / 10);
    }
    return reply;
  }

  std::string Completed(std::string_view reply) const {
    const auto elements = commands->multi ? ReplyElements(reply) : std::vector{reply};
    std::string completed;
    const char* copied = reply.data();
    for (size_t i = 0; i < places.size() && places[i] < elements.size(); ++i) {
      const std::string_view element = elements[places[i]];
      const bool exists = element.starts_with(':') || IsErrorReply(element, kNoLfu);
      if (!exists) continue;
      completed.append(copied, element.data());
      completed += ReplyOf(*commands->list[places[i]].row, usages[i]);
      copied = element.data() + element.size();
    }
    return completed.append(copied, reply.data() + reply.size());
  }

  void EndIfComplete(const Turn& turn) {
    if (!result.has_value() || usages.empty()) return;
    const std::string& reply = result->reply;
    const bool has_run = !commands->multi || (reply.starts_with('*') && !reply.starts_with("*-"));
    if (result->outcome == Outcome::kDone && has_run) result->reply = Completed(reply);
    then(*std::move(result), turn);
  }

  std::shared_ptr<const Commands> commands;
  std::vector<size_t> places;  // of those that report uses
  bool by_frequency = false;
  Job::Then then;
  std::optional<JobResult> result = {};
  std::vector<KeyUsage> usages = {};  // one for each place, when the poll has ended
};

// The poll comes before a transaction runs, so it lacks the uses by that one's earlier commands.
void ResetIdleTimes(const Commands& commands, std::span<KeyUsage> usages) {
  std::vector<bool> is_used(commands.keys.size());
  auto usage = usages.begin();
  for (const Commands::Command& command : commands.list) {
    if (ReportsUses(*command.row)) {
      if (is_used[command.keys.front()]) usage->idle_tenths_min = 0;
      ++usage;
    } else if (UsesItsKeys(*command.row)) {
      for (const size_t key : command.keys) is_used[key] = true;
    }
  }
}

}  // namespace

void CompleteUseReplies(UseTracker& uses, Job* job, const Turn& turn) {
  const Commands& commands = *job->commands;
  std::vector<size_t> places;
  std::vector<std::string> keys;
  for (size_t i = 0; i < commands.list.size(); ++i) {
    if (!ReportsUses(*commands.list[i].row)) continue;
    places.push_back(i);
    keys.push_back(commands.keys[commands.list[i].keys.front()]);
  }
  if (places.empty()) return;
  const auto replies = std::make_shared<UseReplies>(
      UseReplies{job->commands, std::move(places), uses.by_frequency(), std::move(job->then)});
  job->then = [replies](JobResult&& result, const Turn& later) {
    replies->result = std::move(result);
    replies->EndIfComplete(later);
  };
  const auto hear = [replies](std::vector<KeyUsage> usages, const Turn& later) {
    ResetIdleTimes(*replies->commands, usages);
    replies->usages = std::move(usages);
    replies->EndIfComplete(later);
  };
  uses.Poll(std::move(keys), turn.timeout_ms, hear, turn);
}

}  // namespace kindred
