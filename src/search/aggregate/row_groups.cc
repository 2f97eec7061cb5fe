#include "aggregate/row_groups.h"

#include <span>

#include "schema/argument_reader.h"
#include "schema/search_limits.h"

namespace kindred::search {

void RowGroups::Update(absl::FunctionRef<void(const Reducer&, ReducerState&)> change) {
  const auto [group, is_new] = groups_.try_emplace(key_, grouping_.reducers.size());
  if (is_new) bytes_ += BytesOf(key_) + width_ * sizeof(Cell);
  for (size_t i = 0; i < grouping_.reducers.size(); ++i) {
    ReducerState& state = group->second[i];
    if (!is_new) bytes_ -= state.Bytes();
    change(grouping_.reducers[i], state);
    bytes_ += state.Bytes();
    CheckLimit(bytes_, kResultBytesMax, "bytes of results");
  }
  CheckLimit(bytes_, kResultBytesMax, "bytes of results");
}

void RowGroups::Add(const Row& row, Deadline& deadline) {
  if (key_.size() == grouping_.columns.size()) {
    return Update([&](const Reducer& reducer, ReducerState& state) {
      deadline.SpendBytes(row[reducer.input].Bytes());
      state.Add(reducer, row);
    });
  }
  const Cell& cell = row[grouping_.columns[key_.size()]];
  for (const Cell& item : cell.items.empty() ? std::span(&cell, 1) : std::span(cell.items)) {
    deadline.SpendBytes(item.Bytes());
    key_.push_back(item.type == Cell::Type::kList ? Cell() : item);
    Add(row, deadline);
    key_.pop_back();
  }
}

void RowGroups::Write(ByteWriter& out) const {
  out.Varint(groups_.size());
  for (const auto& [key, states] : groups_) {
    WriteRow(key, out);
    for (const ReducerState& state : states) state.Write(out);
  }
}

void RowGroups::Merge(ByteReader& in) {
  for (uint64_t count = in.Varint(); count > 0 && in.ok(); --count) {
    key_ = ReadRow(in, grouping_.columns.size());
    Update([&](const Reducer& reducer, ReducerState& state) { state.Merge(reducer, in); });
  }
  key_.clear();
}

std::vector<Row> RowGroups::Take() {
  std::vector<Row> rows;
  for (const auto& [key, states] : groups_) {
    Row& row = rows.emplace_back(width_);
    for (size_t i = 0; i < key.size(); ++i) row[grouping_.columns[i]] = key[i];
    for (size_t i = 0; i < states.size(); ++i)
      row[grouping_.reducers[i].output] = states[i].Result(grouping_.reducers[i]);
  }
  return rows;
}

}  // namespace kindred::search
