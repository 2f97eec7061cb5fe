#include "tests/sim/transactions.h"

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "resp/reply_parser.h"

namespace kindred {
namespace {

constexpr size_t kTransactionOpsMax = 150;

std::vector<std::vector<std::string>> AsCommands(const std::vector<KeyAccess>& accesses) {
  std::vector<std::vector<std::string>> commands;
  for (const KeyAccess& access : accesses) {
    commands.push_back({access.command(), access.key});
    if (access.kind != KeyAccess::Kind::kGet) commands.back().push_back(access.value);
  }
  return commands;
}

std::vector<std::string> AsMget(const std::vector<std::vector<std::string>>& gets) {
  std::vector<std::string> mget = {"mget"};
  for (const auto& args : gets) mget.push_back(args[1]);
  return mget;
}

void TakeReply(const ReplyNode& reply, KeyAccess* access) {
  switch (access->kind) {
    case KeyAccess::Kind::kGet:
      CHECK(reply.text.empty() == (reply.type == ReplyNode::Type::kNil));
      access->value = reply.text;
      return;
    case KeyAccess::Kind::kSet:
      CHECK(reply.text == "OK");
      return;
    case KeyAccess::Kind::kAppend:
      CHECK(reply.integer >= std::ssize(access->value));
      return;
  }
}

}  // namespace

void Transactions::Run(size_t node) {
  if (history_.size() >= kTransactionOpsMax) return;
  Random& random = world_.random();
  std::vector<std::string> keys = Keys();
  for (size_t i = keys.size() - 1; i > 0; --i) std::swap(keys[i], keys[random.Below(i + 1)]);
  keys.resize(1 + random.Below(keys.size()));
  const bool reads = random.Chance(0.3);
  using enum KeyAccess::Kind;
  std::vector<KeyAccess> accesses;
  for (const std::string& key : keys) {
    if (reads || random.Chance(0.3)) {
      accesses.push_back({kGet, key, {}});
    } else {
      // A key that is only set is written blindly.
      if (random.Chance(0.3)) accesses.push_back({kGet, key, {}});
      const uint64_t number = ++last_value_;
      accesses.push_back({number % 3 == 0 ? kAppend : kSet, key, std::to_string(number) + ","});
    }
  }
  Issue(node, std::move(accesses), Consistency());
}

void Transactions::ReadAll(size_t node, const Consistency& consistency) {
  std::vector<KeyAccess> all;
  for (const std::string& key : Keys()) {
    all.push_back({KeyAccess::Kind::kGet, key, {}});
    Issue(node, {all.back()}, consistency);
  }
  Issue(node, std::move(all), Consistency());
}

void Transactions::Issue(size_t node, std::vector<KeyAccess> accesses,
                         const Consistency& consistency) {
  const size_t id = history_.size();
  std::vector<std::vector<std::string>> commands = AsCommands(accesses);
  history_.push_back({std::move(accesses), world_.now_us(), 0, OpOutcome::kUnknown});
  open_[id] = node;
  const bool scripted = !consistency.read.IsLocal() && world_.random().Chance(0.3);
  const auto is_get = [](const auto& args) { return args[0] == "get"; };
  const bool is_mget =
      world_.batches() && commands.size() > 1 && !scripted && std::ranges::all_of(commands, is_get);
  const bool is_array = commands.size() > 1 || scripted;
  if (scripted) commands = {AsScript(commands)};
  if (is_mget) commands = {AsMget(commands)};
  const bool one = commands.size() == 1;
  const auto done = [this, id, is_array](const std::string& r) { OnReply(id, is_array, r); };
  if (one) {
    world_.Command(node, std::move(commands[0]), consistency, timeout_ms_, done);
  } else {
    world_.CompoundCommand(node, commands, consistency, timeout_ms_, done);
  }
}

// The same by a script, which is told of only some of its keys.
std::vector<std::string> Transactions::AsScript(
    const std::vector<std::vector<std::string>>& commands) {
  constexpr const char* kScript =
      "local replies = {} "
      "for i = 1, #ARGV, 3 do "
      "  local last = ARGV[i] == 'get' and i + 1 or i + 2 "
      "  replies[#replies + 1] = redis.call(unpack(ARGV, i, last)) "
      "end "
      "return replies";
  std::vector<std::string> declared, arguments;
  for (const auto& args : commands) {
    if (world_.random().Chance(0.5)) declared.push_back(args[1]);
    arguments.push_back(args[0]);
    arguments.push_back(args[1]);
    arguments.push_back(args.size() > 2 ? args[2] : "");
  }
  std::vector<std::string> script = {"eval", kScript, std::to_string(declared.size())};
  script.insert(script.end(), declared.begin(), declared.end());
  script.insert(script.end(), arguments.begin(), arguments.end());
  return script;
}

void Transactions::OnReply(size_t id, bool is_array, const std::string& reply) {
  CHECK(open_.erase(id) == 1);
  world_.Trace("transaction " + std::to_string(id) + " " + reply);
  ObservedTransaction& op = history_[id];
  op.end = world_.now_us();
  if (reply.starts_with('-')) {
    const bool refused = reply.find("nothing was done") != std::string::npos;
    CHECK(refused || reply.starts_with("-NOQUORUM"));
    op.outcome = refused ? OpOutcome::kRefused : OpOutcome::kUnknown;
    return;
  }
  ReplyNode node;
  const auto used = ParseReply(reply, &node);
  CHECK(used.ok() && used->has_value());
  op.outcome = OpOutcome::kDone;
  if (is_array && node.items.size() != op.accesses.size()) {
    // The checker reports it as a value that nobody wrote.
    op.accesses.insert(op.accesses.begin(), {KeyAccess::Kind::kGet, Keys()[0], reply + ","});
    return;
  }
  for (size_t i = 0; i < op.accesses.size(); ++i)
    TakeReply(is_array ? node.items[i] : node, &op.accesses[i]);
}

void Transactions::OnCrash(size_t node) {
  std::erase_if(open_, [node](const auto& each) { return each.second == node; });
}

}  // namespace kindred
