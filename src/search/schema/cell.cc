#include "schema/cell.h"

#include <algorithm>
#include <bit>
#include <cmath>
#include <utility>

#include "fmt/format.h"
#include "schema/argument_reader.h"
#include "schema/search_limits.h"

namespace kindred::search {

namespace {

constexpr size_t kPrintedDigits = 12;

Cell ReadScalar(Cell::Type type, ByteReader& in) {
  if (type == Cell::Type::kNumber)
    return {type, std::bit_cast<double>(in.U64()), std::string(in.Bytes())};
  if (type == Cell::Type::kText) return Cell::Text(in.Bytes());
  if (type != Cell::Type::kNull) in.Fail();
  return {};
}

int CompareNumbers(double a, double b) {
  if (std::isnan(a) || std::isnan(b)) return int{std::isnan(a)} - int{std::isnan(b)};
  return int{a > b} - int{a < b};
}

}  // namespace

Cell Cell::Number(std::optional<double> number) {
  return number ? Cell{Type::kNumber, *number} : Cell();
}

Cell Cell::Text(std::optional<std::string_view> text) {
  return text ? Cell{Type::kText, 0, std::string(*text)} : Cell();
}

Cell Cell::StoredNumber(std::string_view digits) {
  Cell cell = Number(ParseNumber(digits));
  if (digits.size() > kPrintedDigits && cell.number != 0) cell.text = digits;
  return cell;
}

Cell Cell::List(Row items) { return {.type = Type::kList, .items = std::move(items)}; }

Cell Cell::Read(ByteReader& in) {
  const auto type = static_cast<Type>(in.U8());
  if (type != Type::kList) return ReadScalar(type, in);
  const uint64_t count = in.Varint();
  if (count > kResultBytesMax / sizeof(Cell)) in.Fail();
  Row items;
  while (items.size() < count && in.ok())
    items.push_back(ReadScalar(static_cast<Type>(in.U8()), in));
  return List(std::move(items));
}

void Cell::Write(ByteWriter& out) const {
  out.U8(static_cast<uint8_t>(type));
  if (type == Type::kNumber) out.U64(std::bit_cast<uint64_t>(number));
  if (type == Type::kNumber || type == Type::kText) out.Bytes(text);
  if (type == Type::kList) WriteRow(items, out);
}

bool Cell::IsTrue() const { return number != 0 || !text.empty() || !items.empty(); }

std::optional<double> Cell::ToNumber() const {
  return type == Type::kNumber ? number : ParseNumber(text);
}

std::string Cell::ToText() const {
  if (type != Type::kNumber || !text.empty()) return text;
  if (std::isnan(number)) return "nan";
  if (std::abs(number) < 0x1p63 && number == std::floor(number))
    return std::to_string(static_cast<int64_t>(number));
  return fmt::format("{:.{}g}", number, kPrintedDigits);
}

size_t Cell::Bytes() const { return sizeof(Cell) + text.size() + BytesOf(items); }

void Cell::Reply(ReplyWriter& reply) const {
  if (is_null()) return reply.Nil();
  if (type != Type::kList) return reply.Bulk(ToText());
  reply.Array(items.size());
  for (const Cell& item : items) item.Reply(reply);
}

int Cell::Compare(const Cell& other) const {
  if (type != other.type) return type < other.type ? -1 : 1;
  if (type == Type::kNumber) {
    if (number != other.number || std::abs(number) < 0x1p53)
      return CompareNumbers(number, other.number);
    // Large integers that differ may be the same double.
    return number > 0 ? ToText().compare(other.ToText()) : other.ToText().compare(ToText());
  }
  if (type == Type::kText) return text.compare(other.text);
  for (size_t i = 0; i < std::min(items.size(), other.items.size()); ++i) {
    if (const int order = items[i].Compare(other.items[i]); order != 0) return order;
  }
  return CompareNumbers(items.size(), other.items.size());
}

size_t BytesOf(const Row& row) {
  size_t bytes = 0;
  for (const Cell& cell : row) bytes += cell.Bytes();
  return bytes;
}

void WriteRow(const Row& row, ByteWriter& out) {
  out.Varint(row.size());
  for (const Cell& cell : row) cell.Write(out);
}

Row ReadRow(ByteReader& in, size_t width) {
  if (in.Varint() != width) in.Fail();
  Row row(width);
  for (Cell& cell : row) cell = Cell::Read(in);
  return row;
}

}  // namespace kindred::search
