#include "streams/named_records.h"

#include <algorithm>
#include <utility>

#include "base/bytes.h"
#include "streams/stream_id.h"
#include "tree/node.h"

namespace kindred {
namespace {

constexpr size_t kNameHeadBytes = 64;

std::string_view TailOfName(std::string_view name) {
  return name.substr(std::min(name.size(), kNameHeadBytes));
}

std::pair<std::string_view, std::string_view> TailAndRecord(std::string_view value) {
  ByteReader in(value);
  const std::string_view tail = in.Bytes();
  if (!in.ok()) FailAsDamaged();
  return {tail, in.Raw(in.remaining())};
}

}  // namespace

RankRange RanksBetweenKeys(Tree& tree, std::string_view from, std::string_view to) {
  const uint64_t first = tree.LowerBound(from);
  return {first, std::max(first, tree.LowerBound(to))};
}

RankRange RanksOfScope(Tree& tree, uint64_t scope) {
  return RanksBetweenKeys(tree, OrderedKey({scope}), OrderedKey({scope + 1}));
}

RankRange NamedRecords::Ranks() const { return RanksOfScope(tree_, scope_); }

std::string NamedRecords::KeyOf(std::string_view name) const {
  return OrderedKey({scope_}).append(name.substr(0, kNameHeadBytes));
}

NamedRecords::Place NamedRecords::PlaceOf(std::string_view name) const {
  const std::string key = KeyOf(name);
  const std::string_view wanted = TailOfName(name);
  uint64_t from = tree_.LowerBound(key);
  uint64_t to = tree_.UpperBound(key);
  while (from < to) {
    const uint64_t middle = from + (to - from) / 2;
    const auto [tail, record] = TailAndRecord(tree_.At(middle).value);
    if (tail == wanted) return {middle, record};
    if (tail < wanted) {
      from = middle + 1;
    } else {
      to = middle;
    }
  }
  return {from, std::nullopt};
}

std::optional<std::string_view> NamedRecords::Find(std::string_view name) const {
  return PlaceOf(name).record;
}

std::pair<std::string, std::string_view> NamedRecords::Decode(const Tree::Entry& entry) const {
  const std::string prefix = OrderedKey({scope_});
  if (!entry.key.starts_with(prefix)) FailAsDamaged();
  const auto [tail, record] = TailAndRecord(entry.value);
  return {std::string(entry.key.substr(prefix.size())).append(tail), record};
}

std::pair<std::string, std::string_view> NamedRecords::At(uint64_t index) const {
  return Decode(tree_.At(Ranks().from + index));
}

void NamedRecords::ForEach(
    absl::FunctionRef<void(std::string name, std::string_view record)> visit) const {
  const RankRange ranks = Ranks();
  tree_.Scan(ranks.from, ranks.to, Tree::Order::kAscending, [&](const Tree::Entry& entry) {
    auto [name, record] = Decode(entry);
    visit(std::move(name), record);
  });
}

void NamedRecords::Put(std::string_view name, std::string_view record) {
  const Place place = PlaceOf(name);
  if (place.record == record) return;
  std::string value;
  ByteWriter out(&value);
  out.Bytes(TailOfName(name));
  out.Raw(record);
  if (place.record.has_value()) return tree_.Replace(place.rank, value);
  tree_.Insert(place.rank, KeyOf(name), value);
}

void NamedRecords::Erase(std::string_view name) {
  const Place place = PlaceOf(name);
  if (place.record.has_value()) tree_.Erase(place.rank);
}

void NamedRecords::Clear() {
  const RankRange ranks = Ranks();
  tree_.Erase(ranks.from, ranks.to);
}

}  // namespace kindred
