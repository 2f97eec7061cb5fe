#include "rdb/packed.h"

#include <algorithm>
#include <optional>
#include <span>

#include "base/number.h"

namespace kindred {
namespace {

constexpr uint8_t kPackedEnd = 0xff;
constexpr size_t kUntoldCount = 65535;
constexpr size_t kListpackHeadBytes = 6;
constexpr uint8_t kListpackLongString = 0xf0;
constexpr uint8_t kZiplistLongString = 0x80;
constexpr uint8_t kZiplistLongPrevious = 0xfe;
constexpr uint8_t kZipmapLong = 0xfe;

struct IntegerForm {
  uint8_t code;
  size_t bytes;
};
constexpr IntegerForm kListpackIntegers[] = {{0xf1, 2}, {0xf2, 3}, {0xf3, 4}, {0xf4, 8}};
constexpr IntegerForm kZiplistIntegers[] = {{0xfe, 1}, {0xc0, 2}, {0xf0, 3}, {0xd0, 4}, {0xe0, 8}};

std::string ReadPackedInteger(uint8_t code, std::span<const IntegerForm> forms, ByteReader& in) {
  const auto form = std::ranges::find(forms, code, &IntegerForm::code);
  ExpectWellFormed(form != forms.end());
  return std::to_string(ReadSignedLittleEndian(in, form->bytes));
}

// Redis 7.0 puts a zero before the greatest size of two, three and four bytes. Later versions do
// not, so both forms are read.
bool MayHaveLeadingZero(size_t size) {
  return size == (1u << 14) - 1 || size == (1u << 21) - 1 || size == (1u << 28) - 1;
}

std::string BackLength(size_t size, bool has_leading_zero) {
  size_t bytes = has_leading_zero ? 2 : 1;
  for (size_t rest = size >> 7; rest > 0; rest >>= 7) ++bytes;
  std::string encoded;
  for (size_t left = bytes; left > 0; --left) {
    const size_t bits = size >> 7 * (left - 1) & 0x7f;
    encoded.push_back(static_cast<char>(left == bytes ? bits : bits | 0x80));
  }
  return encoded;
}

void SkipBackLength(size_t size, ByteReader& in) {
  if (size < 0x80) return ExpectWellFormed(in.U8() == size);
  const bool has_leading_zero = MayHaveLeadingZero(size) && ByteReader(in).U8() == 0;
  const std::string expected = BackLength(size, has_leading_zero);
  ExpectWellFormed(in.Raw(expected.size()) == expected);
}

std::string ReadListpackElement(ByteReader& in) {
  const uint8_t first = in.U8();
  if (first >> 7 == 0) return std::to_string(first);
  if (first >> 6 == 0b10) return std::string(in.Raw(first & 0x3fu));
  if (first >> 5 == 0b110) {
    const int bits = (first & 0x1f) << 8 | in.U8();
    return std::to_string(bits < 4096 ? bits : bits - 8192);
  }
  if (first >> 4 == 0b1110) return std::string(in.Raw(uint64_t{first & 0x0fu} << 8 | in.U8()));
  if (first == kListpackLongString) return std::string(in.Raw(ReadLittleEndian(in, 4)));
  return ReadPackedInteger(first, kListpackIntegers, in);
}

std::string ReadZiplistEntry(ByteReader& in) {
  const uint8_t first = in.U8();
  if (first >> 6 == 0) return std::string(in.Raw(first));
  if (first >> 6 == 1) return std::string(in.Raw(uint64_t{first & 0x3fu} << 8 | in.U8()));
  if (first == kZiplistLongString) return std::string(in.Raw(in.U32()));
  if (first >= 0xf1 && first <= 0xfd) return std::to_string(first - 0xf1);
  return ReadPackedInteger(first, kZiplistIntegers, in);
}

void ExpectPackedEnd(ByteReader& in, size_t told_count, size_t count) {
  ExpectWellFormed(in.U8() == kPackedEnd && (told_count == kUntoldCount || told_count == count));
}

}  // namespace

std::vector<std::string> ReadListpack(RdbReader& in) {
  const std::string packed = in.Packed();
  ByteReader bytes(packed);
  ExpectWellFormed(ReadLittleEndian(bytes, 4) == packed.size());
  const size_t count = ReadLittleEndian(bytes, 2);
  std::vector<std::string> elements;
  elements.reserve(std::min(count, bytes.remaining() / 2));
  while (bytes.remaining() > 1) {
    const size_t before = bytes.remaining();
    in.CountElement(elements.emplace_back(ReadListpackElement(bytes)).size());
    SkipBackLength(before - bytes.remaining(), bytes);
  }
  ExpectPackedEnd(bytes, count, elements.size());
  return elements;
}

std::vector<std::string> ReadZiplist(RdbReader& in) {
  const std::string packed = in.Packed();
  ByteReader bytes(packed);
  ExpectWellFormed(ReadLittleEndian(bytes, 4) == packed.size());
  const size_t last_at = ReadLittleEndian(bytes, 4);
  const size_t count = ReadLittleEndian(bytes, 2);
  std::vector<std::string> elements;
  size_t previous_size = 0;
  while (bytes.remaining() > 1) {
    const size_t before = bytes.remaining();
    const uint8_t first = bytes.U8();
    const size_t told = first == kZiplistLongPrevious ? ReadLittleEndian(bytes, 4) : first;
    ExpectWellFormed(first != kPackedEnd && told == previous_size);
    in.CountElement(elements.emplace_back(ReadZiplistEntry(bytes)).size());
    previous_size = before - bytes.remaining();
  }
  ExpectPackedEnd(bytes, count, elements.size());
  ExpectWellFormed(last_at + previous_size + 1 == packed.size());
  return elements;
}

std::vector<std::string> ReadIntset(RdbReader& in) {
  const std::string packed = in.Packed();
  ByteReader bytes(packed);
  const size_t width = ReadLittleEndian(bytes, 4);
  const size_t count = ReadLittleEndian(bytes, 4);
  ExpectWellFormed((width == 2 || width == 4 || width == 8) && width * count == bytes.remaining());
  std::vector<std::string> elements;
  std::optional<int64_t> previous;
  while (bytes.remaining() > 0) {
    const int64_t number = ReadSignedLittleEndian(bytes, width);
    ExpectWellFormed(!previous.has_value() || *previous < number);
    in.CountElement(elements.emplace_back(std::to_string(number)).size());
    previous = number;
  }
  return elements;
}

std::vector<std::string> ReadZipmap(RdbReader& in) {
  const std::string packed = in.Packed();
  ByteReader bytes(packed);
  const size_t pairs = bytes.U8();
  std::vector<std::string> elements;
  while (bytes.remaining() > 1) {
    const uint8_t first = bytes.U8();
    const size_t size = first == kZipmapLong ? ReadLittleEndian(bytes, 4) : first;
    const size_t unused = elements.size() % 2 == 1 ? bytes.U8() : 0;
    in.CountElement(elements.emplace_back(bytes.Raw(size)).size());
    bytes.Raw(unused);
    ExpectWellFormed(first != kPackedEnd && bytes.ok());
  }
  ExpectPackedEnd(bytes, pairs >= kZipmapLong ? kUntoldCount : 2 * pairs, elements.size());
  return elements;
}

int64_t PackedInteger(std::string_view element) {
  const std::optional<int64_t> number = ParseInt64(element);
  ExpectWellFormed(number.has_value());
  return number.value_or(0);
}

void ListpackWriter::Integer(int64_t number) {
  const size_t begin = elements_.size();
  if (number >= 0 && number < 128) {
    elements_.push_back(static_cast<char>(number));
    return EndElement(begin);
  }
  const IntegerForm form = *std::ranges::find_if(kListpackIntegers, [number](IntegerForm one) {
    const int64_t high_bits = number >> (8 * one.bytes - 1);
    return high_bits == 0 || high_bits == -1;
  });
  elements_.push_back(static_cast<char>(form.code));
  AppendLittleEndian(static_cast<uint64_t>(number), form.bytes, &elements_);
  EndElement(begin);
}

void ListpackWriter::String(std::string_view text) {
  const size_t begin = elements_.size();
  ByteWriter out(&elements_);
  if (text.size() < 64) {
    out.U8(static_cast<uint8_t>(0x80 | text.size()));
  } else if (text.size() < 4096) {
    out.U16(static_cast<uint16_t>(0xe000 | text.size()));
  } else {
    out.U8(kListpackLongString);
    AppendLittleEndian(text.size(), 4, &elements_);
  }
  out.Raw(text);
  EndElement(begin);
}

void ListpackWriter::Append(const ListpackWriter& other) {
  elements_ += other.elements_;
  count_ += other.count_;
}

void ListpackWriter::EndElement(size_t begin) {
  const size_t size = elements_.size() - begin;
  elements_ += BackLength(size, MayHaveLeadingZero(size));
  ++count_;
}

std::string ListpackWriter::Finish() const {
  std::string packed;
  AppendLittleEndian(kListpackHeadBytes + elements_.size() + 1, 4, &packed);
  AppendLittleEndian(std::min(count_, kUntoldCount), 2, &packed);
  packed += elements_;
  packed.push_back(static_cast<char>(kPackedEnd));
  return packed;
}

}  // namespace kindred
