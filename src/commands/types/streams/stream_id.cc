#include "streams/stream_id.h"

#include <algorithm>
#include <bit>
#include <charconv>

#include "fmt/format.h"
#include "tree/node.h"

namespace kindred {
namespace {

constexpr size_t kIdTextBytesMax = 127;

// Unlike other integers, those of an id may begin with white space, a plus sign and zeros.
std::optional<uint64_t> ParseIdNumber(std::string_view text) {
  text.remove_prefix(std::min(text.find_first_not_of(" \t\n\v\f\r"), text.size()));
  if (text.starts_with('+')) text.remove_prefix(1);
  uint64_t number = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
  if (error != std::errc() || end != text.data() + text.size()) return std::nullopt;
  return number;
}

void WriteOrdered(uint64_t number, ByteWriter& out) {
  const int length = (static_cast<int>(std::bit_width(number)) + 7) / 8;
  out.U8(static_cast<uint8_t>(length));
  for (int i = length - 1; i >= 0; --i) out.U8(static_cast<uint8_t>(number >> (8 * i)));
}

uint64_t ReadOrdered(ByteReader& in) {
  const std::string_view octets = in.Raw(in.U8());
  if (octets.size() > sizeof(uint64_t) || octets.starts_with('\0')) in.Fail();
  uint64_t number = 0;
  for (const char octet : octets) number = number << 8 | static_cast<uint8_t>(octet);
  return number;
}

}  // namespace

std::optional<StreamId> StreamId::Parse(std::string_view text, uint64_t missing_sequence) {
  if (text.size() > kIdTextBytesMax) return std::nullopt;
  const size_t dash = text.find('-');
  const std::optional<uint64_t> first = ParseIdNumber(text.substr(0, dash));
  const std::optional<uint64_t> second =
      dash == std::string_view::npos ? missing_sequence : ParseIdNumber(text.substr(dash + 1));
  if (!first.has_value() || !second.has_value()) return std::nullopt;
  return StreamId{*first, *second};
}

std::string StreamId::ToString() const { return fmt::format("{}-{}", ms, sequence); }

StreamId StreamId::Decode(ByteReader& in) { return {ReadOrdered(in), ReadOrdered(in)}; }

void StreamId::Encode(ByteWriter& out) const {
  WriteOrdered(ms, out);
  WriteOrdered(sequence, out);
}

std::optional<StreamId> StreamId::Next() const {
  if (sequence < UINT64_MAX) return StreamId{ms, sequence + 1};
  if (ms < UINT64_MAX) return StreamId{ms + 1, 0};
  return std::nullopt;
}

std::optional<StreamId> StreamId::Previous() const {
  if (sequence > 0) return StreamId{ms, sequence - 1};
  if (ms > 0) return StreamId{ms - 1, UINT64_MAX};
  return std::nullopt;
}

StreamIdRange StreamIdRange::After(StreamId id) {
  const std::optional<StreamId> next = id.Next();
  return next.has_value() ? StreamIdRange{*next} : StreamIdRange{kStreamIdMax, {}};
}

std::string OrderedKey(std::initializer_list<uint64_t> numbers) {
  std::string key;
  ByteWriter out(&key);
  for (const uint64_t number : numbers) WriteOrdered(number, out);
  return key;
}

StreamId IdOfKey(std::string_view key, int skipped) {
  ByteReader in(key);
  for (int i = 0; i < skipped; ++i) ReadOrdered(in);
  const StreamId id = StreamId::Decode(in);
  if (!in.AtEnd()) FailAsDamaged();
  return id;
}

}  // namespace kindred
