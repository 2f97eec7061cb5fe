#include "rdb/encoding.h"

#include <limits>
#include <optional>

#include "base/lzf.h"
#include "base/number.h"
#include "resp/errors.h"
#include "tree/tree_stop.h"

namespace kindred {
namespace {

constexpr std::string_view kUnpacksTooLarge =
    "ERR the payload unpacks to more than 512 MiB; nothing was restored";

constexpr uint8_t kLength32 = 0x80;
constexpr uint8_t kLength64 = 0x81;
constexpr uint8_t kLzf = 0xc3;
constexpr size_t kNumberTextMax = 11;  // "-2147483648"

struct NumberForm {
  uint8_t code;
  size_t bytes;
};
constexpr NumberForm kNumberForms[] = {{0xc0, 1}, {0xc1, 2}, {0xc2, 4}};

// False if `value` is not the decimal text of a number of 32 bits.
bool AppendAsNumber(std::string_view value, std::string* out) {
  if (value.size() > kNumberTextMax) return false;
  const std::optional<int64_t> number = ParseInt64(value);
  if (!number) return false;
  for (const NumberForm form : kNumberForms) {
    const int64_t above = int64_t{1} << (8 * form.bytes - 1);
    if (*number < -above || *number >= above) continue;
    out->push_back(static_cast<char>(form.code));
    AppendLittleEndian(static_cast<uint64_t>(*number), form.bytes, out);
    return true;
  }
  return false;
}

}  // namespace

void ExpectWellFormed(bool condition) {
  if (!condition) Fail(kDumpFormat);
}

uint64_t ReadLittleEndian(ByteReader& in, size_t bytes) {
  uint64_t number = 0;
  for (size_t i = 0; i < bytes; ++i) number |= uint64_t{in.U8()} << 8 * i;
  ExpectWellFormed(in.ok());
  return number;
}

int64_t ReadSignedLittleEndian(ByteReader& in, size_t bytes) {
  const uint64_t sign = uint64_t{1} << (8 * bytes - 1);
  return static_cast<int64_t>((ReadLittleEndian(in, bytes) ^ sign) - sign);
}

void AppendLittleEndian(uint64_t number, size_t bytes, std::string* out) {
  for (size_t i = 0; i < bytes; ++i) out->push_back(static_cast<char>(number >> 8 * i & 0xff));
}

void RdbWriter::Length(uint64_t length) {
  ByteWriter writer(out_);
  if (length < 1u << 6) {
    writer.U8(static_cast<uint8_t>(length));
  } else if (length < 1u << 14) {
    writer.U16(static_cast<uint16_t>(0x4000 | length));
  } else if (length <= std::numeric_limits<uint32_t>::max()) {
    writer.U8(kLength32);
    writer.U32(static_cast<uint32_t>(length));
  } else {
    writer.U8(kLength64);
    writer.U64(length);
  }
}

void RdbWriter::String(std::string_view value) {
  if (AppendAsNumber(value, out_)) return;
  Length(value.size());
  Raw(value);
}

size_t RdbStringBytes(std::string_view value) {
  std::string head;
  if (AppendAsNumber(value, &head)) return head.size();
  RdbWriter(&head).Length(value.size());
  return head.size() + value.size();
}

uint8_t RdbReader::Byte() { return static_cast<uint8_t>(ReadLittleEndian(in_, 1)); }

uint64_t RdbReader::Fixed64() { return ReadLittleEndian(in_, sizeof(uint64_t)); }

std::string_view RdbReader::Raw(uint64_t size) {
  ExpectWellFormed(size <= in_.remaining());
  return in_.Raw(size);
}

uint64_t RdbReader::LengthFrom(uint8_t first) {
  if (first >> 6 == 0) return first;
  if (first >> 6 == 1) return uint64_t{first & 0x3fu} << 8 | Byte();
  if (first == kLength32) return ByteReader(Raw(sizeof(uint32_t))).U32();
  ExpectWellFormed(first == kLength64);
  return ByteReader(Raw(sizeof(uint64_t))).U64();
}

std::string RdbReader::StringUpTo(size_t bytes_max) {
  const uint8_t first = Byte();
  for (const NumberForm form : kNumberForms) {
    if (first == form.code) return std::to_string(ReadSignedLittleEndian(in_, form.bytes));
  }
  const uint64_t stored_bytes = first == kLzf ? Length() : LengthFrom(first);
  const uint64_t plain_bytes = first == kLzf ? Length() : stored_bytes;
  const std::string_view stored = Raw(stored_bytes);
  if (plain_bytes > bytes_max) Fail(kStringTooLong);
  if (first != kLzf) return std::string(stored);
  std::string plain;
  ExpectWellFormed(LzfDecompress(stored, plain_bytes, &plain));
  return plain;
}

std::string RdbReader::Element() {
  std::string element = String();
  CountElement(element.size());
  return element;
}

std::string RdbReader::Packed() {
  std::string packed = StringUpTo(kUnpackedBytesMax);
  CountUnpacked(packed.size());
  return packed;
}

void RdbReader::CountElement(size_t bytes) {
  if (bytes > string_bytes_max_) Fail(kStringTooLong);
  CountUnpacked(bytes + kElementBytes);
}

void RdbReader::CountUnpacked(size_t bytes) {
  unpacked_bytes_ += bytes;
  if (unpacked_bytes_ > kUnpackedBytesMax) Fail(kUnpacksTooLarge);
}

}  // namespace kindred
