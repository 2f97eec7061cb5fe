#include "lists/list.h"

#include <algorithm>

namespace kindred {

std::string_view List::encoding() const {
  constexpr uint64_t kListpackBytes = 8192;  // Redis's default list-max-listpack-size
  return collection_.head().page_bytes < kListpackBytes ? "listpack" : "quicklist";
}

void List::Scan(uint64_t from, uint64_t to, Tree::Order order,
                absl::FunctionRef<void(std::string_view)> visit) {
  tree_.Scan(from, to, order, [&](const Tree::Entry& entry) { visit(entry.value); });
}

void List::ScanEnd(End end, uint64_t count, absl::FunctionRef<void(std::string_view)> visit) {
  if (end == End::kLeft) return Scan(0, count, Tree::Order::kAscending, visit);
  Scan(size() - count, size(), Tree::Order::kDescending, visit);
}

void List::Search(std::string_view element, End end, uint64_t compared_max,
                  absl::FunctionRef<bool(uint64_t rank)> found) {
  const uint64_t count = std::min(compared_max, size());
  uint64_t compared = 0;
  const auto compare = [&](const Tree::Entry& entry) {
    const uint64_t rank = end == End::kLeft ? compared : size() - 1 - compared;
    ++compared;
    return entry.value != element || found(rank);
  };
  if (end == End::kLeft) return tree_.ScanWhile(0, count, Tree::Order::kAscending, compare);
  tree_.ScanWhile(size() - count, size(), Tree::Order::kDescending, compare);
}

void List::Push(End end, std::string_view element) {
  if (end == End::kLeft) return Insert(0, element);
  tree_.Append({}, element);
}

void List::EraseEnd(End end, uint64_t count) {
  if (end == End::kLeft) return Erase(0, count);
  Erase(size() - count, size());
}

}  // namespace kindred
