#include "session/command_timer.h"

#include <utility>

#include "session/server.h"

namespace kindred {
namespace {

CommandOutcome OutcomeOfReply(std::string_view reply) {
  return reply.starts_with("-") ? OutcomeOfError(reply.substr(1)) : CommandOutcome::kOk;
}

// In RESP.
uint64_t RequestBytes(Args args) {
  const auto line_bytes = [](size_t number) {
    uint64_t bytes = 4;
    for (; number >= 10; number /= 10) ++bytes;
    return bytes;
  };
  uint64_t bytes = line_bytes(args.size());
  for (const std::string_view arg : args) bytes += line_bytes(arg.size()) + arg.size() + 2;
  return bytes;
}

}  // namespace

CommandTimer::CommandTimer(Server& server, uint32_t loop, const Client& client)
    : server_(server),
      logs_(server.command_logs()),
      statistics_(server.command_statistics().OfLoop(loop)),
      client_(client) {}

void CommandTimer::Begin(const CommandRow& row, Args args) {
  row_ = &row;
  args_ = args;
  begun_ns_ = last_ns_ != 0 ? last_ns_ : server_.host().SteadyNs();
}

void CommandTimer::Answered(std::string_view reply, uint64_t after) {
  last_ns_ = server_.host().SteadyNs();
  Ran(*row_, args_, {begun_ns_, last_ns_}, reply, after);
}

void CommandTimer::Ran(const CommandRow& row, Args args, Span span, std::string_view reply,
                       uint64_t after) {
  LogIfLarge(row, args, reply);
  Running running{&row, span.begun_ns, OutcomeOfReply(reply), after, {}};
  if (IsToldLater(after)) {
    running.packed_args = PackArgs(row, args);
    TellLater(std::move(running), span.ended_ns);
    return;
  }
  const uint64_t us = (span.ended_ns - span.begun_ns) / 1000;
  if (logs_.slow.Takes(us)) running.packed_args = PackArgs(row, args);
  Finish(running, span.ended_ns);
}

void CommandTimer::Pending(uint64_t request) {
  last_ns_ = server_.host().SteadyNs();
  LogIfLarge(*row_, args_, {});
  pending_.emplace(request,
                   Running{row_, begun_ns_, CommandOutcome::kOk, 0, PackArgs(*row_, args_)});
}

uint64_t CommandTimer::Restart(uint64_t request) {
  if (last_ns_ == 0) last_ns_ = server_.host().SteadyNs();
  return pending_.at(request).begun_ns = last_ns_;
}

void CommandTimer::OnReply(uint64_t request, std::string_view reply, uint64_t after) {
  const auto found = pending_.find(request);
  if (found == pending_.end()) return;
  Running running = std::move(found->second);
  pending_.erase(found);
  if (logs_.large_replies.Takes(reply.size()))
    Log(logs_.large_replies, *running.row, running.packed_args, reply.size());
  running.outcome = OutcomeOfReply(reply);
  running.after = after;
  const uint64_t now_ns = server_.host().SteadyNs();
  if (IsToldLater(after)) {
    TellLater(std::move(running), now_ns);
  } else {
    Finish(running, now_ns);
  }
}

bool CommandTimer::IsToldLater(uint64_t after) const {
  return !untold_.empty() || after > server_.shared().store().durable();
}

void CommandTimer::TellLater(Running running, uint64_t now_ns) {
  if (running.after <= server_.shared().store().durable()) running.ended_ns = now_ns;
  untold_.push_back(std::move(running));
}

void CommandTimer::OnDurable(uint64_t durable) {
  if (untold_.empty()) return;
  const uint64_t now_ns = server_.host().SteadyNs();
  for (Running& running : untold_) {
    if (running.ended_ns == 0 && running.after <= durable) running.ended_ns = now_ns;
  }
  const auto waits =
      std::ranges::find_if(untold_, [](const Running& running) { return running.ended_ns == 0; });
  std::for_each(untold_.begin(), waits,
                [this](const Running& running) { Finish(running, running.ended_ns); });
  untold_.erase(untold_.begin(), waits);
}

std::string CommandTimer::PackArgs(const CommandRow& row, Args args) const {
  return logs_.slow.is_on() || logs_.large_replies.is_on() ? PackForLog(row, args) : std::string();
}

void CommandTimer::Finish(const Running& running, uint64_t now_ns) {
  const uint64_t ns = now_ns - running.begun_ns;
  CountersOf(*running.row).AddCall(ns, running.outcome, server_.tracks_latency());
  const bool fast = (running.row->flags & kFlagFast) != 0;
  server_.NoteLatency(fast ? "fast-command" : "command", ns / 1000);
  if (logs_.slow.Takes(ns / 1000)) Log(logs_.slow, *running.row, running.packed_args, ns / 1000);
}

// An empty reply is not known yet.
void CommandTimer::LogIfLarge(const CommandRow& row, Args args, std::string_view reply) {
  if (const uint64_t bytes = RequestBytes(args); logs_.large_requests.Takes(bytes))
    Log(logs_.large_requests, row, PackForLog(row, args), bytes);
  if (!reply.empty() && logs_.large_replies.Takes(reply.size()))
    Log(logs_.large_replies, row, PackForLog(row, args), reply.size());
}

void CommandTimer::Log(CommandLog& log, const CommandRow& row, std::string packed_args,
                       uint64_t measure) {
  if (packed_args.empty() || (row.flags & kFlagSkipSlowlog) != 0) return;
  log.Add({0, server_.host().WallUs() / 1'000'000, measure, std::move(packed_args), client_.address,
           server_.clients().WordsOf(client_).name});
}

CommandCounters& CommandTimer::CountersOf(const CommandRow& row) {
  if (counted_row_ != &row) {
    counters_ = &statistics_.Of(row);
    counted_row_ = &row;
  }
  return *counters_;
}

}  // namespace kindred
