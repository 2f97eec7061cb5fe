#ifndef KINDRED_TESTS_UNIT_SCRIPT_SCRIPT_FIXTURE_H_
#define KINDRED_TESTS_UNIT_SCRIPT_SCRIPT_FIXTURE_H_

// Runs scripts on keys in memory, and again with what they want, as a node does.

#include <gtest/gtest.h>

#include <deque>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "base/glob.h"
#include "command/run_command.h"
#include "command/table.h"
#include "families/families.h"
#include "resp/reply_parser.h"
#include "script/eval_commands.h"
#include "script/script_call.h"
#include "script/script_row.h"
#include "script/scripts.h"
#include "tests/cluster/info_at.h"
#include "topology/planner.h"

namespace kindred {

class ScriptFixture : public testing::Test {
 protected:
  using Words = std::vector<std::string>;

  ScriptFixture() { scripts_.set_commands(Table()); }

  ReplyNode Eval(const std::string& source, const Words& keys = {}, const Words& arguments = {}) {
    const auto script = scripts_.Add(source, false);
    if (!script.ok()) {
      ReplyNode error;
      error.type = ReplyNode::Type::kError;
      error.text = std::string(script.status().message());
      return error;
    }
    return CallByName((*script)->name, /*is_function=*/false, keys, arguments);
  }

  ReplyNode CallByName(const std::string& sha, bool is_function, const Words& keys,
                       const Words& arguments) {
    std::vector<std::string_view> args(arguments.begin(), arguments.end());
    std::deque<std::string> names(keys.begin(), keys.end());
    ScriptCall call;
    call.sha = sha;
    call.is_function = is_function;
    call.read_only = read_only_;
    call.declared = static_cast<uint32_t>(keys.size());
    call.seed = seed_;
    call.time_us = 1'700'000'000'123'456;
    for (const std::string& name : names) call.keys.push_back({name, 0});
    call.arguments = args;
    ScriptQueries queries;
    for (runs_ = 1; runs_ < 100; ++runs_) {
      ScriptContext context;
      context.scripts = &scripts_;
      context.stop = stop_;
      context.queries = &queries;
      const std::string reply = RunOnce(call, &context);
      missing_inputs_ = context.missing_inputs;
      log_ = context.log;
      if (missing_inputs_.empty() || missing_inputs_.time) return Parse(reply);
      for (const MissingInputs::Key& key : context.missing_inputs.keys) {
        call.keys.push_back({names.emplace_back(key.name), key.db});
      }
      Answer(&queries);
    }
    ADD_FAILURE() << "it always wants more";
    return {};
  }

  std::string Get(const std::string& key, uint8_t db = 0) {
    const Version* newest = NewestLive(records_[{key, db}], kNowMs);
    return newest == nullptr ? "(nil)" : newest->payload;
  }

  static constexpr uint64_t kNowMs = 1'700'000'000'000;

  Scripts scripts_;
  bool read_only_ = false;
  uint64_t seed_ = 1;
  const std::atomic<bool>* stop_ = nullptr;
  int runs_ = 0;  // that the last script took
  MissingInputs missing_inputs_;
  std::vector<std::pair<int, std::string>> log_;

 private:
  static const CommandTable& Table() {
    static constexpr CommandRow kHere[] = {{.name = "ping", .arity = -1},
                                           {.name = "echo", .arity = 2},
                                           {.name = "time", .arity = 1},
                                           {.name = "select", .arity = 2},
                                           {.name = "client", .arity = -2, .flags = kFlagNoScript}};
    static const CommandTable table([] {
      auto families = DataCommandFamilies();
      families.push_back(EvalCommands());
      families.emplace_back(kHere);
      return families;
    }());
    return table;
  }

  std::vector<std::string> KeysOfDb(uint8_t db, std::string_view pattern) const {
    std::vector<std::string> names;
    for (const auto& [key, record] : records_) {
      const bool is_live = key.second == db && NewestLive(record, kNowMs) != nullptr;
      if (is_live && GlobMatch(pattern, key.first)) names.push_back(key.first);
    }
    return names;
  }

  // A listing is extended by an eighth of the ring at a time. Each command is taken for DBSIZE.
  void Answer(ScriptQueries* queries) const {
    for (const ScriptQueries::Range& range : std::exchange(queries->open_ranges, {})) {
      KeyListing& listing = queries->listings[range.filter];
      const uint64_t until = std::min(range.from + kCursorEnd / 8, kCursorEnd);
      for (const std::string& name : KeysOfDb(range.filter.db, range.filter.pattern)) {
        const uint64_t cursor = CursorOfKey(topology_, name);
        if (cursor >= range.from && cursor < until) listing.AddKey(cursor, name);
      }
      listing.AddRange(range.from, until, 10);
    }
    for (const ScriptQueries::Command& command : std::exchange(queries->open_commands, {})) {
      queries->replies[command] = ":" + std::to_string(KeysOfDb(command.db, "*").size()) + "\r\n";
    }
  }

  std::string RunOnce(const ScriptCall& script_call, ScriptContext* context) {
    const ScriptWords words(script_call);
    std::deque<Draft> drafts;
    std::vector<Draft*> keys;
    std::map<std::pair<std::string, uint8_t>, Draft*> known;
    for (const ScriptCall::Key& key : script_call.keys) {
      Draft*& draft = known[{std::string(key.name), key.db}];
      if (draft == nullptr) {
        draft = &drafts.emplace_back(records_[{std::string(key.name), key.db}], kNowMs);
        context->drafts.push_back({key.name, key.db, draft});
      }
      keys.push_back(draft);
    }
    Call call;
    call.now_ms = kNowMs;
    call.script = context;
    call.topology = &topology_;
    NoPages pages;
    call.pages = &pages;
    std::string reply;
    ReplyWriter writer(&reply, 2);
    RunCommand(ScriptRow(), words.args(), keys, call, writer);
    if (!context->missing_inputs.empty()) return reply;
    for (auto& [key, draft] : known) {
      if (!draft->changed()) continue;
      Record& record = records_[key];
      Change change = draft->TakeChange();
      EXPECT_TRUE(change.Complete(Newest(record)));
      record = Put(record, record.context, VersionOf({1, ++time_}, std::move(change), false));
    }
    return reply;
  }

  static ReplyNode Parse(const std::string& reply) {
    ReplyNode parsed;
    const auto length = ParseReply(reply, &parsed);
    EXPECT_TRUE(length.ok() && *length == reply.size()) << reply;
    return parsed;
  }

  std::map<std::pair<std::string, uint8_t>, Record> records_;
  const Topology topology_ = PlanFirst(InfoAt(7001), 1, 8);
  uint64_t time_ = 0;
};

}  // namespace kindred

#endif  // KINDRED_TESTS_UNIT_SCRIPT_SCRIPT_FIXTURE_H_
