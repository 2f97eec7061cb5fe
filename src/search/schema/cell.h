// A value in a row of results: null, a number, a string, or a list of such.
//
//   cell := 0 | 1 bits:u64 digits:bytes | 2 bytes | 3 row
//   row  := count:varint cell*
//
// Plain values.
#ifndef KINDRED_SCHEMA_CELL_H_
#define KINDRED_SCHEMA_CELL_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/bytes.h"
#include "resp/reply_writer.h"

namespace kindred::search {

struct Cell;
using Row = std::vector<Cell>;

struct Cell {
  enum class Type : uint8_t { kNull = 0, kNumber = 1, kText = 2, kList = 3 };

  // Each is null for nothing.
  static Cell Number(std::optional<double> number);
  static Cell Text(std::optional<std::string_view> text);
  // A number from a document or an expression's text. Unlike a computed one, it keeps all its
  // digits.
  static Cell StoredNumber(std::string_view digits);
  static Cell List(Row items);
  static Cell Read(ByteReader& in);

  bool is_null() const { return type == Type::kNull; }
  bool IsTrue() const;
  // Also of a string that spells one.
  std::optional<double> ToNumber() const;
  // As in Redis, a computed fraction has 12 digits.
  std::string ToText() const;
  // An estimate of its memory.
  size_t Bytes() const;

  void Write(ByteWriter& out) const;
  void Reply(ReplyWriter& reply) const;

  // A total order: by type first, and NaN behind all other numbers.
  int Compare(const Cell& other) const;
  bool operator<(const Cell& other) const { return Compare(other) < 0; }

  Type type = Type::kNull;
  double number = 0;
  std::string text = {};  // also the digits of a long StoredNumber
  Row items = {};         // none is a list
};

size_t BytesOf(const Row& row);
void WriteRow(const Row& row, ByteWriter& out);
// The reader fails unless it has `width` cells.
Row ReadRow(ByteReader& in, size_t width);

}  // namespace kindred::search

#endif  // KINDRED_SCHEMA_CELL_H_
