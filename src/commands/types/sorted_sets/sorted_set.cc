#include "sorted_sets/sorted_set.h"

#include <algorithm>
#include <bit>
#include <cmath>
#include <utility>

#include "base/bytes.h"
#include "base/hash.h"
#include "tree/tree_stop.h"

namespace kindred {
namespace {

constexpr size_t kScoreBytes = 8;
constexpr size_t kHeadBytesMax = 256;
static_assert(kScoreBytes + kHeadBytesMax <= Tree::kKeyBytesMax);

constexpr uint64_t kSignBit = uint64_t{1} << 63;

// The defaults of zset-max-listpack-entries and zset-max-listpack-value.
constexpr uint64_t kSmallMembersMax = 128;
constexpr size_t kSmallMemberBytesMax = 64;
constexpr std::string_view kLargeHeader = "\x01";

// Of a SortedSetBuilder.
constexpr size_t kFirstBuiltTree = 2;
constexpr size_t kBalanceTree = 4;

uint64_t OrderedBits(double score) {
  const auto bits = std::bit_cast<uint64_t>(score == 0 ? 0.0 : score);
  return (bits & kSignBit) != 0 ? ~bits : bits | kSignBit;
}

std::string BytesOfBits(uint64_t bits) {
  std::string bytes;
  ByteWriter(&bytes).U64(bits);
  return bytes;
}

std::string EncodeScore(double score) { return BytesOfBits(OrderedBits(score)); }

// Of the first bytes of a key, or of a value of the dictionary.
double DecodeScore(std::string_view bytes) {
  ByteReader in(bytes);
  const uint64_t bits = in.U64();
  const auto score = std::bit_cast<double>((bits & kSignBit) != 0 ? bits & ~kSignBit : ~bits);
  if (!in.ok() || std::isnan(score)) FailAsDamaged();
  return score;
}

std::optional<double> ScoreAt(const Dictionary::Place& place) {
  if (!place.value.has_value()) return std::nullopt;
  return DecodeScore(*place.value);
}

std::string OrderKey(std::string_view member, double score) {
  return EncodeScore(score).append(member.substr(0, kHeadBytesMax));
}

std::string_view TailOf(std::string_view member) {
  return member.substr(std::min(member.size(), kHeadBytesMax));
}

// The view is into the entry, or into `joined` if the member has a tail.
std::string_view MemberOf(const Tree::Entry& entry, std::string* joined) {
  if (entry.key.size() < kScoreBytes) FailAsDamaged();
  const std::string_view head = entry.key.substr(kScoreBytes);
  if (entry.value.empty()) return head;
  return joined->assign(head).append(entry.value);
}

// Bisects the ranks from `from` up to `to`, whose bytes ascend, for the bound of `wanted`.
uint64_t Bisect(uint64_t from, uint64_t to, std::string_view wanted, bool is_upper,
                absl::FunctionRef<std::string_view(uint64_t rank)> bytes_at) {
  while (from < to) {
    const uint64_t middle = from + (to - from) / 2;
    const std::string_view bytes = bytes_at(middle);
    if (is_upper ? bytes <= wanted : bytes < wanted) {
      from = middle + 1;
    } else {
      to = middle;
    }
  }
  return from;
}

}  // namespace

SortedSet::SortedSet(Collection& collection)
    : header_(collection.header()), by_score_(collection.tree(0)), by_member_(collection.tree(1)) {
  if (by_score_.size() != by_member_.size()) FailAsDamaged();
}

uint64_t SortedSet::OrderOf(double score) { return OrderedBits(score); }

std::optional<double> SortedSet::ScoreOf(std::string_view member) {
  return ScoreAt(by_member_.Find(member));
}

uint64_t SortedSet::Bound(std::string_view member, double score, bool is_upper) {
  const std::string key = OrderKey(member, score);
  if (member.size() < kHeadBytesMax)
    return is_upper ? by_score_.UpperBound(key) : by_score_.LowerBound(key);
  const uint64_t from = by_score_.LowerBound(key);
  return Bisect(from, by_score_.UpperBound(key), TailOf(member), is_upper,
                [&](uint64_t rank) { return by_score_.At(rank).value; });
}

uint64_t SortedSet::RankOf(std::string_view member, double score) {
  const uint64_t rank = Bound(member, score, false);
  if (rank >= size()) FailAsDamaged();
  return rank;
}

uint64_t SortedSet::ScoreBound(double score, bool is_upper) {
  return by_score_.LowerBound(BytesOfBits(OrderedBits(score) + (is_upper ? 1 : 0)));
}

uint64_t SortedSet::MemberBound(std::string_view member, bool is_upper) {
  if (size() == 0) return 0;
  const double score = DecodeScore(by_score_.KeyAt(0));
  if (score == DecodeScore(by_score_.KeyAt(size() - 1))) return Bound(member, score, is_upper);
  // Members with different scores may still be in the order of their bytes.
  std::string joined;
  return Bisect(0, size(), member, is_upper,
                [&](uint64_t rank) { return MemberOf(by_score_.At(rank), &joined); });
}

void SortedSet::Scan(uint64_t from, uint64_t to, Tree::Order order, Visit visit) {
  if (from >= to) return;
  std::string joined;
  by_score_.Scan(from, to, order, [&](const Tree::Entry& entry) {
    visit(MemberOf(entry, &joined), DecodeScore(entry.key));
  });
}

void SortedSet::ScanWhile(uint64_t from, uint64_t to,
                          absl::FunctionRef<bool(std::string_view, double)> visit) {
  if (from >= to) return;
  std::string joined;
  by_score_.ScanWhile(from, to, Tree::Order::kAscending, [&](const Tree::Entry& entry) {
    return visit(MemberOf(entry, &joined), DecodeScore(entry.key));
  });
}

void SortedSet::ScanByHash(uint64_t from, uint64_t to, Visit visit) {
  by_member_.ForRanks(
      from, to, [&](const Dictionary::Item& item) { visit(item.name, DecodeScore(item.value)); });
}

std::vector<ScoredMember> SortedSet::Slice(uint64_t from, uint64_t to, Tree::Order order) {
  std::vector<ScoredMember> members;
  Scan(from, to, order, [&](std::string_view member, double score) {
    members.push_back({std::string(member), score});
  });
  return members;
}

uint64_t SortedSet::ScanFromCursor(uint64_t cursor, uint64_t count, Visit visit) {
  if (is_small()) {
    Scan(0, size(), Tree::Order::kAscending, visit);
    return 0;
  }
  return by_member_.Scan(cursor, count, [&](const Dictionary::Item& item) {
    visit(item.name, DecodeScore(item.value));
  });
}

bool SortedSet::Put(std::string_view member, double score) {
  const uint64_t size_before = size();
  Update(member, [&](std::optional<double>) { return score; });
  return size() > size_before;
}

void SortedSet::Update(std::string_view member,
                       absl::FunctionRef<std::optional<double>(std::optional<double>)> decide) {
  const Dictionary::Place place = by_member_.Find(member);
  const std::optional<double> old = ScoreAt(place);
  const std::optional<double> score = decide(old);
  if (!score.has_value() || score == old) return;
  // Inserting comes first, so that a run that misses a page leaves no name without its entry.
  by_score_.Insert(Bound(member, *score, false), OrderKey(member, *score), TailOf(member));
  by_member_.Put(place, member, EncodeScore(*score));
  if (old.has_value()) by_score_.Erase(RankOf(member, *old));
  NoteGrowth(member);
}

bool SortedSet::Remove(std::string_view member) {
  const Dictionary::Place place = by_member_.Find(member);
  const std::optional<double> score = ScoreAt(place);
  if (!score.has_value()) return false;
  const uint64_t rank = RankOf(member, *score);
  by_member_.Erase(place.rank);
  by_score_.Erase(rank);
  return true;
}

// The members are looked up in the dictionary's order, so that each of its pages is read once.
void SortedSet::Erase(uint64_t from, uint64_t to) {
  std::vector<std::pair<uint64_t, std::string>> members;
  Scan(from, to, Tree::Order::kAscending, [&](std::string_view member, double) {
    members.emplace_back(Dictionary::OrderOf(member), member);
  });
  std::ranges::sort(members, {}, [](const auto& member) { return member.first; });
  std::vector<uint64_t> ranks;
  ForEachElement(members.size(), [&](size_t i) {
    const Dictionary::Place place = by_member_.Find(members[i].second);
    if (!place.value.has_value()) FailAsDamaged();
    ranks.push_back(place.rank);
  });
  by_member_.EraseRanks(std::move(ranks));
  by_score_.Erase(from, to);
}

void SortedSet::Fill(std::vector<ScoredMember> members) {
  std::sort(members.begin(), members.end());
  std::string scores, key;
  for (const auto& [member, score] : members) {
    key.assign(EncodeScore(score));
    scores += key;
    by_score_.Append(key.append(member, 0, kHeadBytesMax), TailOf(member));
    NoteGrowth(member);
  }
  std::vector<Dictionary::Item> items;
  items.reserve(members.size());
  for (size_t i = 0; i < members.size(); ++i) {
    items.push_back(
        {members[i].member, std::string_view(scores).substr(i * kScoreBytes, kScoreBytes)});
  }
  by_member_.Fill(items);
}

void SortedSet::NoteGrowth(std::string_view member) {
  if (size() > kSmallMembersMax || member.size() > kSmallMemberBytesMax) header_ = kLargeHeader;
}

Tree& SortedSetBuilder::TreeOf(Order order) {
  return collection_.tree(kFirstBuiltTree + static_cast<size_t>(order));
}

ScoredMember SortedSetBuilder::Last(Order order) {
  Tree& tree = TreeOf(order);
  if (order == Order::kByHash) {
    const Dictionary::Item item = Dictionary(tree).At(tree.size() - 1);
    return {std::string(item.name), DecodeScore(item.value)};
  }
  std::string joined;
  const Tree::Entry entry = tree.At(tree.size() - 1);
  return {std::string(MemberOf(entry, &joined)), DecodeScore(entry.key)};
}

uint64_t SortedSetBuilder::TakeBalance() {
  Tree& tree = collection_.tree(kBalanceTree);
  const uint64_t balance = tree.empty() ? 0 : ByteReader(tree.KeyAt(0)).U64();
  tree.Erase(0, tree.size());
  return balance;
}

void SortedSetBuilder::Append(Order order, std::span<const ScoredMember> members) {
  collection_.Spend(members.size());
  const bool is_by_score = order == Order::kByScore;
  const auto place_of = [is_by_score](const ScoredMember& each) {
    return std::pair(is_by_score ? OrderedBits(each.score) : Dictionary::OrderOf(each.member),
                     std::string_view(each.member));
  };
  Tree& tree = TreeOf(order);
  const ScoredMember last = tree.empty() ? ScoredMember() : Last(order);
  auto place = place_of(last);
  uint64_t balance = TakeBalance();
  for (const ScoredMember& each : members) {
    const auto before = std::exchange(place, place_of(each));
    if (!tree.empty() && place <= before) Fail("ERR a member is repeated or out of order");
    const std::string score = EncodeScore(each.score);
    const uint64_t hash = Hash64(score, Hash64(each.member));
    balance = is_by_score ? balance + hash : balance - hash;
    is_by_score ? tree.Append(OrderKey(each.member, each.score), TailOf(each.member))
                : Dictionary(tree).Append({each.member, score});
  }
  collection_.tree(kBalanceTree).Append(BytesOfBits(balance), {});
}

void SortedSetBuilder::Commit() {
  if (size(Order::kByScore) != size(Order::kByHash) || TakeBalance() != 0)
    Fail("ERR the two orders have different members");
  for (size_t i = 0; i < kFirstBuiltTree; ++i) {
    collection_.tree(i).Erase(0, collection_.tree(i).size());
    collection_.SwapTrees(i, kFirstBuiltTree + i);
  }
  collection_.header() = kLargeHeader;
}

}  // namespace kindred
