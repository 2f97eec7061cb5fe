#include "index/document_counts.h"

#include <algorithm>
#include <string>
#include <string_view>
#include <tuple>

#include "base/bytes.h"
#include "index/block.h"

namespace kindred::search {

std::optional<uint64_t> CountBySlots(const IndexDefinition& index, const IndexView& view,
                                     Deadline& deadline) {
  IndexKeys keys(index.data_id());
  const NumberedState state = NumberedState::Load(keys, view.reader);
  if (view.accepts_slot == nullptr || state.time_min < view.time_min) return std::nullopt;
  uint64_t count = 0;
  ScanPrefix(view.reader, keys.Counts(), [&](std::string_view id, std::string_view counts) {
    deadline.SpendBytes(counts.size());
    ByteReader in(counts);
    for (size_t slot = ByteReader(id).U32() * CountChanges::kSlotsPerBlock; in.remaining() > 0;
         ++slot) {
      const uint64_t documents = in.Varint();
      if (documents > 0 && view.accepts_slot(slot)) count += documents;
    }
    return true;
  });

  const auto subtract = [&](std::string_view, std::string_view slot) {
    deadline.Spend();
    if (view.accepts_slot(ByteReader(slot).U16())) --count;
    return true;
  };
  const std::string_view expiries = keys.Expiries();
  view.reader.Scan(NumberKey(expiries, state.expires_ms_min), NumberKey(expiries, view.now_ms + 1),
                   subtract);

  std::string bytes;
  IndexRow row;
  for (const KeyedDocument& marked : view.marked) {
    if (!view.reader.Get(keys.Row(marked.key), &bytes)) continue;
    deadline.SpendBytes(bytes.size());
    const StoredRow stored = StoredRow::Decode(bytes);
    row.Read(stored.row);
    if (row.error().empty() && view.now_ms < row.lifetime().expires_ms &&
        view.accepts_slot(stored.slot))
      --count;
  }
  return count;
}

void CountChanges::Replace(const DocumentEntries& before, const DocumentEntries& after) {
  const auto counts = [](const DocumentEntries& each) {
    return each.exists && each.row.error().empty();
  };
  const auto facts = [&](const DocumentEntries& each) {
    return std::tuple(counts(each), each.stored.number, each.stored.slot,
                      each.row.lifetime().expires_ms);
  };
  if (counts(after)) earliest_.time = std::min(earliest_.time, after.row.lifetime().time);
  if (facts(before) == facts(after)) return;
  if (counts(before)) Add(before, -1);
  if (counts(after)) Add(after, 1);
}

void CountChanges::Add(const DocumentEntries& document, int count) {
  const uint16_t slot = document.stored.slot;
  added_[slot / kSlotsPerBlock][slot % kSlotsPerBlock] += count;
  const uint64_t expires_ms = document.row.lifetime().expires_ms;
  if (expires_ms == Lifetime::kForever) return;
  const std::string key =
      NumberKey(NumberKey(keys_.Expiries(), expires_ms), document.stored.number);
  if (count < 0) {
    has_erased_expiry_ = true;
    return batch_.Delete(key);
  }
  std::string value;
  ByteWriter(&value).U16(slot);
  batch_.Put(key, value);
  earliest_.expires_ms = std::min(earliest_.expires_ms, expires_ms);
}

void CountChanges::Store(NumberedState& state) {
  const auto is_zero = [](auto count) { return count == 0; };
  for (const auto& [id, added] : added_) {
    if (std::ranges::all_of(added, is_zero)) continue;
    const std::string key = BlockKey(keys_.Counts(), id);
    std::string before, after;
    reader_.Get(key, &before);
    ByteReader in(before);
    for (const int32_t count : added) ByteWriter(&after).Varint(in.Varint() + count);
    std::ranges::all_of(after, is_zero) ? batch_.Delete(key) : batch_.Put(key, after);
  }
  // The bound follows the list, so that no count passes over the tombstones at its front.
  if (has_erased_expiry_) {
    const auto take_first = [&](std::string_view key, std::string_view) {
      state.expires_ms_min = ByteReader(key).U64();
      return false;
    };
    ScanPrefix(reader_, keys_.Expiries(), take_first, NumberKey("", state.expires_ms_min));
  }
  state.time_min = std::min(state.time_min, earliest_.time);
  state.expires_ms_min = std::min(state.expires_ms_min, earliest_.expires_ms);
}

}  // namespace kindred::search
