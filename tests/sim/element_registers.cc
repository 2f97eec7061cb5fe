#include "tests/sim/element_registers.h"

#include <map>
#include <utility>

namespace kindred {
namespace {

constexpr size_t kElements = 24;

std::string KeyOfRegisters(bool is_hash) { return is_hash ? "kh{t}" : "kz{t}"; }
std::string ElementName(size_t element) { return "element-" + std::to_string(element); }

}  // namespace

void ElementRegisters::Run(size_t node) {
  const bool is_hash = world_.random().Chance(0.5);
  const uint64_t kind = world_.random().Below(20);
  if (kind < 8) return Write(node, is_hash);
  if (kind < 15) return ReadOrRemove(node, is_hash, kind < 12 ? OpKind::kRead : OpKind::kDel);
  if (kind < 19) return ReadAll(node, is_hash, kind == 18);
  Copy(node, is_hash);
}

size_t ElementRegisters::Begin(bool is_hash, size_t element, OpKind kind, std::string arg) {
  Op& op = history_.emplace_back();
  op.key = KeyOfRegisters(is_hash) + " " + ElementName(element);
  op.kind = kind;
  op.arg = std::move(arg);
  op.start = world_.now_us();
  op.outcome = OpOutcome::kUnknown;
  return history_.size() - 1;
}

Op& ElementRegisters::End(size_t place, OpOutcome outcome) {
  Op& op = history_[place];
  op.end = world_.now_us();
  op.outcome = outcome;
  return op;
}

void ElementRegisters::Write(size_t node, bool is_hash) {
  std::vector<std::string> args = {is_hash ? "hset" : "zadd", KeyOfRegisters(is_hash)};
  const size_t first = history_.size(), count = 1 + world_.random().Below(10);
  for (size_t i = 0, element = world_.random().Below(kElements); i < count; ++i) {
    const std::string name = ElementName((element + i) % kElements),
                      value = std::to_string(++last_value_);
    Begin(is_hash, (element + i) % kElements, OpKind::kWrite, value);
    args.insert(args.end(), {is_hash ? name : value, is_hash ? value : name});
  }
  const auto note = [this, first, count](OpOutcome outcome, const ReplyNode& reply) {
    if (reply.type == ReplyNode::Type::kNil) calls_.Complain("a write has answered nil");
    for (size_t i = 0; i < count; ++i) End(first + i, outcome);
  };
  world_.Command(node, args, Consistency(), timeout_ms_, calls_.Hear(node, note));
}

void ElementRegisters::ReadOrRemove(size_t node, bool is_hash, OpKind kind) {
  const size_t element = world_.random().Below(kElements);
  const auto note = [this, place = Begin(is_hash, element, kind)](OpOutcome outcome,
                                                                  const ReplyNode& reply) {
    Op& op = End(place, outcome);
    op.flag = reply.integer == 1;
    if (reply.type == ReplyNode::Type::kBulk) op.value = reply.text;
  };
  const char* const read = is_hash ? "hget" : "zscore";
  const char* const remove = is_hash ? "hdel" : "zrem";
  world_.Command(
      node, {kind == OpKind::kRead ? read : remove, KeyOfRegisters(is_hash), ElementName(element)},
      Consistency(), timeout_ms_, calls_.Hear(node, note));
}

void ElementRegisters::ReadAll(size_t node, bool is_hash, bool deletes) {
  const size_t first = history_.size();
  for (size_t i = 0; i < kElements; ++i) Begin(is_hash, i, deletes ? OpKind::kDel : OpKind::kRead);
  const auto note = [this, first, is_hash, deletes](OpOutcome outcome, const ReplyNode& reply) {
    const auto& pairs =
        deletes && outcome == OpOutcome::kDone ? reply.items.at(0).items : reply.items;
    std::map<std::string, std::string> values;
    for (size_t i = 0; i + 1 < pairs.size(); i += 2) {
      if (!values.emplace(pairs[i].text, pairs[i + 1].text).second)
        calls_.Complain(pairs[i].text + " is there twice");
      if (!is_hash && i > 0 && std::stoull(pairs[i - 1].text) >= std::stoull(pairs[i + 1].text))
        calls_.Complain("the scores are out of order");
    }
    for (size_t i = 0; i < kElements; ++i) {
      Op& op = End(first + i, outcome);
      op.flag = values.contains(ElementName(i));
      if (op.flag && !deletes) op.value = values[ElementName(i)];
    }
  };
  const std::string key = KeyOfRegisters(is_hash);
  std::vector<std::string> read = {"hgetall", key};
  if (!is_hash) read = {"zrange", key, "0", "-1", "withscores"};
  if (!deletes)
    return world_.Command(node, read, Consistency(), timeout_ms_, calls_.Hear(node, note));
  world_.CompoundCommand(node, {read, {"del", key}}, Consistency(), timeout_ms_,
                         calls_.Hear(node, note));
}

void ElementRegisters::Copy(size_t node, bool is_hash) {
  const std::string key = KeyOfRegisters(is_hash);
  world_.CompoundCommand(node, {{"rename", key, "kt{t}"}, {"rename", "kt{t}", key}}, Consistency(),
                         timeout_ms_, calls_.Hear(node, [](OpOutcome, const ReplyNode&) {}));
}

}  // namespace kindred
