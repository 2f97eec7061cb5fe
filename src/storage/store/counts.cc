#include "store/counts.h"

#include <algorithm>
#include <type_traits>

#include "base/bytes.h"

namespace kindred {

// Both formats, after a version byte:
//
//   counts   := varint(n) n*( u16(slot) u8(db) number )          in any order
//   changes  := varint(n) n*( u16(slot) u8(db) u8(reset) number )
//   number   := signed(keys) signed(with_expiry)                               version 1
//             | signed(keys) signed(with_expiry) signed(untimed) signed(sum)   version 2
//   signed   := varint of the zigzag code: 0, -1, 1, -2, … become 0, 1, 2, 3, …; up to 128 bits
//
// Version 1 is read as version 2 in which all keys that expire are untimed.

namespace {

constexpr uint8_t kUntimedVersion = 1;
constexpr uint8_t kVersion = 2;
constexpr int kSignBit = 127;
constexpr int kShiftMax = 126;  // of the last seven bits

void WriteSigned(ByteWriter* writer, absl::int128 value) {
  auto code =
      static_cast<absl::uint128>(value) << 1 ^ static_cast<absl::uint128>(value >> kSignBit);
  for (; code > 0x7f; code >>= 7) {
    writer->U8(static_cast<uint8_t>(absl::Uint128Low64(code) & 0x7f) | 0x80);
  }
  writer->U8(static_cast<uint8_t>(absl::Uint128Low64(code)));
}

absl::int128 ReadSigned(ByteReader* reader) {
  absl::uint128 code = 0;
  for (int shift = 0;; shift += 7) {
    const uint8_t byte = reader->U8();
    if (shift > kShiftMax) reader->Fail();
    code |= static_cast<absl::uint128>(byte & 0x7f) << (shift & kSignBit);
    if (byte < 0x80) break;
  }
  return static_cast<absl::int128>(code >> 1 ^ (0 - (code & 1)));
}

template <typename Number>
void WriteNumber(ByteWriter* writer, const Number& number) {
  WriteSigned(writer, number.keys);
  WriteSigned(writer, number.with_expiry);
  WriteSigned(writer, number.untimed);
  WriteSigned(writer, number.expires_sum);
}

template <typename Number>
void ReadNumber(ByteReader* reader, uint8_t version, Number* number) {
  const auto read = [reader](auto* field) {
    *field = static_cast<std::remove_pointer_t<decltype(field)>>(ReadSigned(reader));
  };
  read(&number->keys);
  read(&number->with_expiry);
  number->untimed = number->with_expiry;
  if (version == kUntimedVersion) return;
  read(&number->untimed);
  read(&number->expires_sum);
}

bool IsKnown(uint8_t version) { return version == kVersion || version == kUntimedVersion; }

}  // namespace

Counts::Number Counts::Number::operator-(const Number& other) const {
  return {keys - other.keys, with_expiry - other.with_expiry, untimed - other.untimed,
          expires_sum - other.expires_sum};
}

void Counts::Number::AddSlot(const Number& slot) {
  AddTotal(slot.untimed == 0 ? slot : Number{slot.keys, slot.with_expiry, slot.with_expiry, 0});
}

void Counts::Number::AddTotal(const Number& total) {
  keys += total.keys;
  with_expiry += total.with_expiry;
  untimed += total.untimed;
  expires_sum += total.expires_sum;
}

uint64_t Counts::Number::MeanExpiryMs() const {
  const int64_t timed = with_expiry - untimed;
  return timed <= 0 || expires_sum <= 0 ? 0 : static_cast<uint64_t>(expires_sum / timed);
}

void Counts::Apply(const CountChange& change) {
  touched_[change.slot % touched_.size()] = true;
  auto where = std::make_pair(change.slot, change.db);
  auto it = numbers_.try_emplace(where).first;
  Number& number = it->second;
  const Number before = number;
  if (change.reset) number = {};
  number.keys += change.keys;
  number.with_expiry += change.with_expiry;
  number.untimed += change.untimed;
  number.expires_sum += change.expires_sum;
  UpdateTotals(before, number);
  if (number == Number{}) numbers_.erase(it);
}

void Counts::UpdateTotals(const Number& before, const Number& after) {
  const auto counted = [](int64_t keys) { return std::max<int64_t>(keys, 0); };
  total_keys_ += counted(after.keys) - counted(before.keys);
  total_with_expiry_ += counted(after.with_expiry) - counted(before.with_expiry);
}

Counts::Number Counts::Of(uint16_t slot, uint8_t db) const {
  auto it = numbers_.find(std::make_pair(slot, db));
  return it == numbers_.end() ? Number{} : it->second;
}

std::string Counts::Encode() const {
  std::string bytes;
  ByteWriter writer(&bytes);
  writer.U8(kVersion);
  writer.Varint(numbers_.size());
  for (const auto& [where, number] : numbers_) {
    writer.U16(where.first);
    writer.U8(where.second);
    WriteNumber(&writer, number);
  }
  return bytes;
}

bool Counts::Decode(std::string_view bytes, Counts* counts) {
  *counts = {};
  ByteReader reader(bytes);
  const uint8_t version = reader.U8();
  if (!IsKnown(version)) return false;
  uint64_t size = reader.Varint();
  for (uint64_t i = 0; i < size && reader.ok(); ++i) {
    uint16_t slot = reader.U16();
    uint8_t db = reader.U8();
    Number number;
    ReadNumber(&reader, version, &number);
    if (reader.ok() && number != Number{}) {
      counts->UpdateTotals(counts->Of(slot, db), number);
      counts->numbers_[std::make_pair(slot, db)] = number;
      counts->touched_[slot % counts->touched_.size()] = true;
    }
  }
  return reader.AtEnd();
}

CountChange CountChangeOf(uint16_t slot, uint8_t db, const Counts::Number& number) {
  CountChange change;
  change.slot = slot;
  change.db = db;
  change.keys = static_cast<int32_t>(number.keys);
  change.with_expiry = static_cast<int32_t>(number.with_expiry);
  change.untimed = static_cast<int32_t>(number.untimed);
  change.expires_sum = number.expires_sum;
  return change;
}

std::string EncodeCountChanges(const std::vector<CountChange>& changes) {
  std::string bytes;
  ByteWriter writer(&bytes);
  writer.U8(kVersion);
  writer.Varint(changes.size());
  for (const CountChange& change : changes) {
    writer.U16(change.slot);
    writer.U8(change.db);
    writer.U8(change.reset ? 1 : 0);
    WriteNumber(&writer, change);
  }
  return bytes;
}

bool DecodeCountChanges(std::string_view bytes, std::vector<CountChange>* changes) {
  changes->clear();
  ByteReader reader(bytes);
  const uint8_t version = reader.U8();
  if (!IsKnown(version)) return false;
  uint64_t size = reader.Varint();
  for (uint64_t i = 0; i < size && reader.ok(); ++i) {
    CountChange change;
    change.slot = reader.U16();
    change.db = reader.U8();
    change.reset = reader.U8() != 0;
    ReadNumber(&reader, version, &change);
    if (reader.ok()) changes->push_back(change);
  }
  return reader.AtEnd();
}

}  // namespace kindred
