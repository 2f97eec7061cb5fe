#include "tests/sim/documents.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "base/murmur.h"

namespace kindred {

namespace {

constexpr char kDocumentKey[] = "kj{t}";
constexpr char kFilterKey[] = "kb{t}";
constexpr uint64_t kMembers = 12;
constexpr size_t kPaddingBytes = 6000;
constexpr uint64_t kRecentItems = 24;

std::string MemberName(uint64_t number) { return fmt::format("json{}", number % kMembers); }

// A filter tests the bits `first + i * step`, modulo a multiple of 64. A step that shares a large
// factor with that size tests the same few bits again and again, so its item may be found by chance
// at any error rate. These items have odd steps, and test at least 64 different bits.
std::string FilterItem(uint64_t number) {
  constexpr uint64_t kFirstHashSeed = 0xc6a4a7935bd1e995;  // see BloomChain::HashOf
  std::string item = fmt::format("bloom{}", number);
  while (Murmur64(item, Murmur64(item, kFirstHashSeed)) % 2 == 0) item += '_';
  return item;
}

}  // namespace

void Documents::Run(size_t node) {
  const uint64_t kind = world_.random().Below(16);
  if (kind < 4) return SetMembers(node);
  if (kind < 5) return DeleteMember(node);
  if (kind < 8) return ReadMembers(node);
  if (kind < 11) return AddItems(node);
  if (kind < 14) return ReadItems(node, items_ - std::min(items_, kRecentItems));
  const std::string key = kind == 14 ? kDocumentKey : kFilterKey;
  world_.CompoundCommand(node, {{"rename", key, "ku{t}"}, {"rename", "ku{t}", key}}, Consistency(),
                         timeout_ms_, calls_.Hear(node, [](OpOutcome, const ReplyNode&) {}));
}

void Documents::Audit(size_t node) {
  ReadMembers(node);
  ReadItems(node, 0);
}

// Values have different lengths, so that what lies behind them moves.
void Documents::SetMembers(size_t node) {
  Random& random = world_.random();
  const size_t first = history_.size();
  std::string patch = "{";
  const uint64_t from = random.Below(kMembers);
  for (uint64_t left = 1 + random.Below(3); left > 0; --left) {
    const std::string value = std::to_string(++last_value_) + std::string(random.Below(40), '.');
    Begin(MemberName(from + left), OpKind::kWrite, value);
    patch += fmt::format(R"("{}":"{}",)", MemberName(from + left), value);
  }
  patch += fmt::format(R"("padding":"{}"}})", std::string(kPaddingBytes, 'p'));
  Send(node, {"json.merge", kDocumentKey, "$", patch}, first,
       [this](size_t, const ReplyNode& reply, Op&) {
         if (reply.text != "OK") calls_.Complain("JSON.MERGE has answered " + reply.text);
       });
}

void Documents::DeleteMember(size_t node) {
  const std::string name = MemberName(world_.random().Below(kMembers));
  Begin(name, OpKind::kDel);
  Send(node, {"json.del", kDocumentKey, "$." + name}, history_.size() - 1,
       [](size_t, const ReplyNode& reply, Op& op) { op.flag = reply.integer == 1; });
}

void Documents::ReadMembers(size_t node) {
  const size_t first = history_.size();
  for (uint64_t i = 0; i < kMembers; ++i) Begin(MemberName(i), OpKind::kRead);
  Send(node, {"json.get", kDocumentKey}, first,
       [this](size_t index, const ReplyNode& reply, Op& op) {
         const std::string& text = reply.text;
         if (index == 0 && !text.empty() &&
             text.find('"' + std::string(kPaddingBytes, 'p') + '"') == std::string::npos)
           calls_.Complain("the document has lost its padding");
         const std::string head = fmt::format(R"("{}":")", op.key);
         const size_t at = text.find(head);
         if (at == std::string::npos) return;
         const size_t begin = at + head.size();
         op.value = text.substr(begin, text.find('"', begin) - begin);
       });
}

// At this error rate no item is found by chance.
void Documents::AddItems(size_t node) {
  const size_t first = history_.size();
  std::vector<std::string> args = {
      "bf.insert", kFilterKey, "capacity", world_.random().Chance(0.5) ? "10" : "500",
      "error",     "1e-30",    "items"};
  for (uint64_t left = 1 + world_.random().Below(8); left > 0; --left)
    Begin(args.emplace_back(FilterItem(items_++)), OpKind::kWrite, "1");
  Send(node, args, first, [this](size_t index, const ReplyNode& reply, Op& op) {
    if (reply.items.at(index).integer != 1) calls_.Complain(op.key + " was added twice");
  });
}

// Up to the first item that nobody has added yet.
void Documents::ReadItems(size_t node, uint64_t from) {
  const size_t first = history_.size();
  std::vector<std::string> args = {"bf.mexists", kFilterKey};
  for (uint64_t i = from; i <= items_; ++i) Begin(args.emplace_back(FilterItem(i)), OpKind::kRead);
  Send(node, args, first, [](size_t index, const ReplyNode& reply, Op& op) {
    if (reply.items.at(index).integer == 1) op.value = "1";
  });
}

void Documents::Begin(const std::string& name, OpKind kind, std::string arg) {
  Op& op = history_.emplace_back();
  op.key = name;
  op.kind = kind;
  op.arg = std::move(arg);
  op.start = world_.now_us();
  op.outcome = OpOutcome::kUnknown;
}

void Documents::Send(size_t node, const std::vector<std::string>& args, size_t first, Learn learn) {
  const auto note = [this, first, end = history_.size(), learn = std::move(learn)](
                        OpOutcome outcome, const ReplyNode& reply) {
    for (size_t i = first; i < end; ++i) {
      history_[i].end = world_.now_us();
      history_[i].outcome = outcome;
      if (outcome == OpOutcome::kDone) learn(i - first, reply, history_[i]);
    }
  };
  world_.Command(node, args, Consistency(), timeout_ms_, calls_.Hear(node, note));
}

}  // namespace kindred
