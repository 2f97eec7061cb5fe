#include "query/proximity.h"

#include <algorithm>
#include <utility>

#include "base/bytes.h"
#include "schema/argument_reader.h"
#include "schema/search_limits.h"

namespace kindred::search {

int64_t Proximity::StartOf(size_t field) {
  while (field_starts_.size() <= field) {
    uint32_t length = 0;
    for (const IndexRow::Term& term : row_.TermsOf(field_starts_.size() - 1)) {
      deadline_.SpendBytes(term.positions.size());
      for (ByteReader in(term.positions); in.remaining() > 0;)
        length = std::max<uint32_t>(length, in.Varint() + 1);
    }
    field_starts_.push_back(field_starts_.back() + length);
  }
  return field_starts_[field];
}

void Proximity::Add(size_t field, std::string_view positions) {
  deadline_.Spend(positions.size());
  const int64_t start = StartOf(field);
  for (ByteReader in(positions); in.remaining() > 0; ++occurrences_)
    current_.push_back(start + static_cast<uint32_t>(in.Varint()));
  CheckLimit(occurrences_, kDocumentTermsMax, "occurrences for SLOP or INORDER");
}

void Proximity::FinishOperand() {
  std::ranges::sort(current_);
  if (!current_.empty()) operands_.push_back(std::exchange(current_, {}));
}

// As in Redis, operands may share an occurrence, but without an order not all of them.
int64_t Proximity::EndOfMatch(size_t first, int64_t start, bool is_ordered) const {
  int64_t end = start, next = -1;
  for (size_t i = 0; i < operands_.size(); ++i) {
    if (i == first) continue;
    deadline_.Spend();
    const Positions& positions = operands_[i];
    const auto found = std::ranges::lower_bound(positions, is_ordered ? end : start);
    if (found == positions.end()) return -1;
    end = std::max(end, *found);
    const auto later = std::upper_bound(found, positions.end(), start);
    if (later != positions.end() && (next < 0 || *later < next)) next = *later;
  }
  return is_ordered || end > start ? end : next;
}

bool Proximity::Holds(int64_t slop, bool is_ordered) const {
  if (operands_.size() < 2) return true;
  for (size_t first = 0; first < (is_ordered ? 1 : operands_.size()); ++first) {
    for (const int64_t start : operands_[first]) {
      const int64_t end = EndOfMatch(first, start, is_ordered);
      if (end >= 0 && end - start + 1 - std::ssize(operands_) <= slop) return true;
    }
  }
  return false;
}

}  // namespace kindred::search
