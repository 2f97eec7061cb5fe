#include "aggregate/reducer.h"

#include <algorithm>
#include <bit>
#include <cmath>
#include <optional>
#include <string>
#include <utility>

namespace kindred::search {

// Chan, Golub and LeVeque's pairwise update.
void ReducerState::Moments::Add(const Moments& other) {
  if (count > 0 && other.count > 0) {
    const double gap = other.sum / other.count - sum / count;
    squares += gap * gap * count * other.count / (count + other.count);
  }
  count += other.count;
  sum += other.sum;
  squares += other.squares;
  min = std::min(min, other.min);
  max = std::max(max, other.max);
}

void ReducerState::AddValue(const Cell& value, uint64_t occurrences) {
  constexpr size_t kTreeNodeBytes = 40;
  for (const Cell& item : value.items) AddValue(item, occurrences);
  if (value.is_null() || value.type == Cell::Type::kList) return;
  const auto [entry, is_new] = values_.try_emplace(value);
  entry->second += occurrences;
  if (is_new) values_bytes_ += kTreeNodeBytes + value.Bytes();
}

void ReducerState::OfferFirst(const Reducer& reducer, Row candidate) {
  const int order = first_.empty() ? -1 : reducer.by.Compare(candidate[0], first_[0]);
  if (order < 0 || (order == 0 && candidate[1] < first_[1])) first_ = std::move(candidate);
}

void ReducerState::Add(const Reducer& reducer, const Row& row) {
  using enum Reducer::Function;
  const Cell& value = row[reducer.input];
  if (reducer.function == kCount) {
    ++moments_.count;
  } else if (reducer.function == kFirst) {
    OfferFirst(reducer, {row[reducer.by.column], row[0], value});
  } else if (reducer.function == kCountDistinct && value.type == Cell::Type::kList) {
    std::string whole;  // A list counts as one value.
    ByteWriter out(&whole);
    value.Write(out);
    AddValue(Cell::Text(whole), 1);
  } else if (reducer.function == kCountDistinct || reducer.function == kList) {
    AddValue(value, 1);
  } else {
    AddNumber(reducer, value);
    // As in Redis, only these two look into a list.
    if (reducer.function != kQuantile && reducer.function != kDeviation) return;
    for (const Cell& item : value.items) AddNumber(reducer, item);
  }
}

void ReducerState::AddNumber(const Reducer& reducer, const Cell& value) {
  const std::optional<double> number = value.ToNumber();
  if (!number) return;
  moments_.Add({1, *number, 0, *number, *number});
  if (reducer.function == Reducer::Function::kQuantile) AddValue(Cell::Number(number), 1);
}

void ReducerState::Write(ByteWriter& out) const {
  for (const double number :
       {moments_.count, moments_.sum, moments_.squares, moments_.min, moments_.max})
    out.U64(std::bit_cast<uint64_t>(number));
  if (!first_.empty()) WriteRow(first_, out);
  out.Varint(values_.size());
  for (const auto& [value, occurrences] : values_) {
    value.Write(out);
    out.Varint(occurrences);
  }
}

void ReducerState::Merge(const Reducer& reducer, ByteReader& in) {
  const auto number = [&] { return std::bit_cast<double>(in.U64()); };
  moments_.Add({number(), number(), number(), number(), number()});
  if (reducer.function == Reducer::Function::kFirst) OfferFirst(reducer, ReadRow(in, 3));
  for (uint64_t count = in.Varint(); count > 0 && in.ok(); --count) {
    const Cell value = Cell::Read(in);
    AddValue(value, in.Varint());
  }
}

// By the nearest rank.
Cell ReducerState::Quantile(double quantile) const {
  double rank = 0;
  for (const auto& [value, occurrences] : values_) {
    rank += occurrences;
    if (rank >= quantile * moments_.count) return value;
  }
  return Cell::Number(std::numeric_limits<double>::quiet_NaN());
}

Cell ReducerState::Result(const Reducer& reducer) const {
  using enum Reducer::Function;
  switch (reducer.function) {
    case kCount:
      return Cell::Number(moments_.count);
    case kSum:
      return Cell::Number(moments_.sum);
    case kAverage:
      return Cell::Number(moments_.sum / moments_.count);
    case kDeviation:
      return Cell::Number(moments_.count > 1 ? std::sqrt(moments_.squares / (moments_.count - 1))
                                             : 0);
    case kMin:
      return Cell::Number(moments_.min);
    case kMax:
      return Cell::Number(moments_.max);
    case kFirst:
      return first_.back();
    case kCountDistinct:
      return Cell::Number(values_.size());
    case kQuantile:
      return Quantile(reducer.quantile);
    case kList:
      break;
  }
  Row items;
  for (const auto& [value, occurrences] : values_) items.push_back(value);
  return Cell::List(std::move(items));
}

}  // namespace kindred::search
