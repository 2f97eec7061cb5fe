#include "tests/sim/copies.h"

#include <algorithm>
#include <map>
#include <vector>

namespace kindred {
namespace {

constexpr uint8_t kCopiesDb = 3;
constexpr size_t kCopiedDozen = 12;
constexpr uint64_t kCopiedDozensMax = 6;

}  // namespace

void Copies::Run(size_t node) {
  const uint64_t first = world_.random().Below(keys_.size());
  const std::string& from = keys_[first];
  const std::string& to =
      keys_[(first + 1 + world_.random().Below(keys_.size() - 1)) % keys_.size()];
  const uint64_t kind = world_.random().Below(8);
  if (kind < 2 && dozens_ < kCopiedDozensMax) return Add(node, from);
  if (kind == 2) return Audit(node);
  std::vector<std::string> args = {"renamenx", from, to};
  if (kind == 3) args = {"sunionstore", to, from, to};
  if (kind == 4) args = {"copy", from, "kr2", "replace"};
  world_.Command(node, args, Consistency(), timeout_ms_,
                 calls_.Hear(node, [](OpOutcome, const ReplyNode&) {}), kCopiesDb);
}

void Copies::Add(size_t node, const std::string& key) {
  std::vector<std::string> args = {"sadd", key};
  ++dozens_;
  for (size_t i = 0; i < kCopiedDozen; ++i)
    args.push_back(std::to_string(dozens_) + " member " + std::to_string(i));
  const auto note = [this, dozen = dozens_](OpOutcome outcome, const ReplyNode&) {
    if (outcome == OpOutcome::kDone) acknowledged_.insert(dozen);
  };
  world_.Command(node, args, Consistency(), timeout_ms_, calls_.Hear(node, note), kCopiesDb);
}

void Copies::Audit(size_t node) {
  const auto check = [this, expected = acknowledged_, start_us = world_.now_us()](
                         OpOutcome outcome, const ReplyNode& members) {
    if (outcome != OpOutcome::kDone) return;
    audited_us_ = std::max(audited_us_, start_us);
    std::map<uint64_t, size_t> dozens;
    for (uint64_t dozen : expected) dozens[dozen] = 0;
    for (const ReplyNode& member : members.items) ++dozens[std::stoull(member.text)];
    for (const auto& [dozen, count] : dozens) {
      if (count != kCopiedDozen) calls_.Complain("a copy has lost dozen " + std::to_string(dozen));
    }
  };
  std::vector<std::string> args = {"sunion"};
  args.insert(args.end(), keys_.begin(), keys_.end());
  world_.Command(node, args, Consistency(), timeout_ms_, calls_.Hear(node, check), kCopiesDb);
}

}  // namespace kindred
