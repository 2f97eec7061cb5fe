#include "sort/sorted_elements.h"

#include <algorithm>
#include <cerrno>
#include <cmath>
#include <compare>
#include <cstdlib>
#include <optional>
#include <tuple>
#include <utility>

#include "lists/list.h"
#include "resp/errors.h"
#include "sets/set.h"
#include "sorted_sets/sorted_set.h"

namespace kindred {
namespace {

constexpr std::string_view kSortNotDouble = "ERR One or more scores can't be converted into double";

// What an element is sorted by, in this order.
struct SortWeight {
  double number = 0;
  std::optional<std::string> text;  // a missing one comes first
  size_t place = 0;                 // of the element
};

// Laxer than a score of ZADD, as in Redis: it may be empty, or begin with a space.
double NumberToSortBy(const std::string& text) {
  char* end = nullptr;
  errno = 0;
  const double number = std::strtod(text.c_str(), &end);
  if (*end != '\0' || errno == ERANGE || std::isnan(number)) Fail(kSortNotDouble);
  return number;
}

uint64_t ElementCount(Collection& source) {
  if (source.kind() == Kind::kList) return List(source).size();
  return source.kind() == Kind::kSet ? Set(source).size() : SortedSet(source).size();
}

// REQUIRES: of a set, `ranks` are all
std::vector<std::string> ElementsIn(Collection& source, RankRange ranks, Tree::Order order) {
  std::vector<std::string> elements;
  const auto add = [&](std::string_view element) { elements.emplace_back(element); };
  if (source.kind() == Kind::kList) {
    List(source).Scan(ranks.from, ranks.to, order, add);
  } else if (source.kind() == Kind::kSet) {
    Set(source).ForEach(add);
  } else {
    SortedSet(source).Scan(ranks.from, ranks.to, order,
                           [&](std::string_view member, double) { add(member); });
  }
  return elements;
}

std::vector<SortWeight> WeightsOf(const std::vector<std::string>& elements, CommandKeys& keys,
                                  const SortOptions& options) {
  std::vector<SortWeight> weights(elements.size());
  ForEachElement(elements.size(), [&](size_t i) {
    weights[i] = {0, options.by.has_value() ? options.by->Read(keys, elements[i]) : elements[i], i};
  });
  if (options.is_alpha) return weights;
  for (SortWeight& weight : weights) {
    if (weight.text.has_value()) weight.number = NumberToSortBy(*weight.text);
    weight.text = elements[weight.place];  // decides between equal numbers
  }
  return weights;
}

std::vector<std::string> SortAll(Collection& source, CommandKeys& keys,
                                 const SortOptions& options) {
  std::vector<std::string> all =
      ElementsIn(source, {0, ElementCount(source)}, Tree::Order::kAscending);
  std::vector<SortWeight> weights = WeightsOf(all, keys, options);
  const auto precedes = [&](const SortWeight& a, const SortWeight& b) {
    const auto order = std::tie(a.number, a.text) <=> std::tie(b.number, b.text);
    if (std::is_eq(order)) return a.place < b.place;
    return std::is_lt(order) != options.descends;
  };
  const RankRange ranks = options.Limit(all.size());
  const auto from = weights.begin() + static_cast<ptrdiff_t>(ranks.from);
  const auto to = weights.begin() + static_cast<ptrdiff_t>(ranks.to);
  std::nth_element(weights.begin(), to, weights.end(), precedes);
  std::sort(weights.begin(), to, precedes);
  std::vector<std::string> selected;
  for (auto weight = from; weight != to; ++weight)
    selected.push_back(std::move(all[weight->place]));
  return selected;
}

}  // namespace

std::vector<std::string> SortedElements(CommandKeys& keys, const SortOptions& options) {
  keys[0].CountLookup();
  if (keys[0].value() == nullptr) return {};
  const Kind kind = keys[0].value()->kind;
  if (kind != Kind::kList && kind != Kind::kSet && kind != Kind::kSortedSet) Fail(kWrongType);
  Collection& source = *keys[0].Find(kind);
  if (options.sorts) return SortAll(source, keys, options);
  if (kind == Kind::kSet) {
    // A set has no order of its own, and scripts and STORE are promised this one.
    SortOptions by_bytes = options;
    by_bytes.is_alpha = true;
    return SortAll(source, keys, by_bytes);
  }
  const uint64_t size = ElementCount(source);
  const RankRange ranks = options.Limit(size);
  if (!options.descends) return ElementsIn(source, ranks, Tree::Order::kAscending);
  return ElementsIn(source, {size - ranks.to, size - ranks.from}, Tree::Order::kDescending);
}

}  // namespace kindred
