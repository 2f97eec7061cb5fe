// An index gives each document a small number, so that a query finds, scores and sorts
// its matches from a few blocks (index/block.h). Beside what index/index_keys.h says, it has
//
//   "c" column:u16 block:u32            -> block of cells
//   "d" key                             -> number:varint slot:u16 row
//   "e" expires_ms:u64 number:u64       -> slot:u16                index/document_counts.h
//   "k" number:u64                      -> a key that is too long for its cell
//   "n"                                 -> NumberedState, as varints
//   "p" list:u16 term 0x00 block:u32    -> block of positions
//   "r" number:u64                      -> weight:varint (field:varint term:bytes)*
//   "t" block:u32                       -> documents:varint for each of 256 slots
//
// Numbers and places seldom repeat, so each of their postings is a block of its own, which is
// written without a look-up. Its key has the offset:u8 at its end.
//
//   positions     := those of the row | 0x80 0x00 count:varint     if they are many
//   document cell := slot:u16 lifetime words:varint key            no key if it is long
//   field cell    := 1 value | 0                                   0: see the row
//
// A retired number (index/numbered_writer.h) has an "r" entry, postings of words, and no cells.
//
// Plain values and pure functions.
#ifndef KINDRED_INDEX_NUMBERED_FORMAT_H_
#define KINDRED_INDEX_NUMBERED_FORMAT_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "base/bytes.h"
#include "index/index_keys.h"
#include "schema/index_definition.h"
#include "schema/index_row.h"

namespace kindred::search {

struct NumberedState {
  static NumberedState Load(IndexKeys& keys, IndexReader& reader);
  void Store(IndexKeys& keys, IndexBatch& batch) const;
  bool operator==(const NumberedState&) const = default;

  uint64_t next_number = 0;  // where the search for a free one goes on
  uint64_t next_purged = 0;
  uint64_t retired_weight = 0;
  // Lower bounds for all documents.
  uint64_t time_min = UINT64_MAX;
  uint64_t expires_ms_min = Lifetime::kForever;
};

// The value of a "d" entry.
struct StoredRow {
  static StoredRow Decode(std::string_view bytes);
  std::string Encode() const;

  uint64_t number = 0;
  uint16_t slot = 0;
  std::string_view row;  // empty: there is no document
};

struct DocumentCell {
  static bool Fits(std::string_view key);
  static DocumentCell Decode(std::string_view bytes);
  static uint16_t SlotOf(std::string_view bytes) { return ByteReader(bytes).U16(); }
  std::string Encode() const;

  uint16_t slot = 0;
  Lifetime lifetime;
  uint64_t words = 0;
  std::string_view key;  // decoded as empty unless it Fits
};

bool HasColumn(const IndexDefinition& index, size_t field);
// Empty: the row has no value there. A number's cell has the value only if that is its one term.
std::string FieldCell(const IndexDefinition& index, size_t field, IndexRow& row);
// Nothing: see the row. REQUIRES: the cell is not empty
inline std::optional<std::string_view> ValueOfCell(std::string_view cell) {
  return cell[0] == 0 ? std::nullopt : std::optional(cell.substr(1));
}

std::string PostedPositions(std::string_view positions);
inline constexpr std::string_view kOnlyCounted("\x80\0", 2);  // which no varint begins with

std::string NumberKey(std::string_view prefix, uint64_t number);

}  // namespace kindred::search

#endif  // KINDRED_INDEX_NUMBERED_FORMAT_H_
