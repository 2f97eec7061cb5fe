#include "rdb/cbor_text.h"

#include <cmath>

#include "json/json_numbers.h"
#include "json/json_text.h"
#include "rdb/encoding.h"

namespace kindred {
namespace {

enum class CborType : uint8_t { kUnsigned, kNegative, kBytes, kText, kArray, kMap, kTag, kSimple };

constexpr uint8_t kCborFalse = 20, kCborTrue = 21, kCborNull = 22;
constexpr uint8_t kCborOneByte = 24, kCborTwoBytes = 25, kCborFourBytes = 26, kCborEightBytes = 27;
constexpr uint64_t kTagOfBrainFloats = 65536;

struct CborHead {
  CborType type = CborType::kUnsigned;
  uint8_t detail = 0;
  uint64_t number = 0;
};

// The elements of a typed array. Its tag is 010fsell: float, signed, little-endian, log2 of a size.
struct TypedElements {
  size_t bytes = 2;
  const FloatFormat* format = &kBrainFloat16;  // null: integers
  bool is_signed = false;

  explicit TypedElements(uint64_t tag) {
    if (tag == kTagOfBrainFloats) return;
    const bool is_float = (tag & 16) != 0;
    is_signed = (tag & 8) != 0;
    bytes = size_t{is_float ? 2U : 1U} << (tag & 3);
    ExpectWellFormed(tag >> 5 == 2 && bytes <= 8 && !(is_float && is_signed) &&
                     ((tag & 4) != 0 || bytes == 1));
    format = !is_float ? nullptr : bytes == 2 ? &kFloat16 : bytes == 4 ? &kFloat32 : &kFloat64;
  }
};

class CborConverter {
 public:
  explicit CborConverter(std::string_view cbor) : in_(cbor) {}

  std::string Convert() {
    Value(0);
    ExpectWellFormed(in_.AtEnd());
    return std::move(text_);
  }

 private:
  // Redis writes no item of indefinite length.
  CborHead Head() {
    const uint8_t first = in_.U8();
    const auto detail = static_cast<uint8_t>(first & 31);
    const uint64_t number = detail == kCborOneByte      ? in_.U8()
                            : detail == kCborTwoBytes   ? in_.U16()
                            : detail == kCborFourBytes  ? in_.U32()
                            : detail == kCborEightBytes ? in_.U64()
                                                        : detail;
    ExpectWellFormed(in_.ok() && detail <= kCborEightBytes);
    return {static_cast<CborType>(first >> 5), detail, number};
  }

  std::string_view Bytes(CborType type) {
    const CborHead head = Head();
    const std::string_view bytes = in_.Raw(head.number);
    ExpectWellFormed(head.type == type && in_.ok());
    return bytes;
  }

  void Value(size_t depth) {
    CheckJsonTextBytes(text_.size());
    const CborHead head = Head();
    if (head.type == CborType::kUnsigned) {
      text_ += std::to_string(head.number);
    } else if (head.type == CborType::kNegative) {
      ExpectWellFormed(head.number <= INT64_MAX);
      text_ += std::to_string(-1 - static_cast<int64_t>(head.number));
    } else if (head.type == CborType::kText) {
      AppendJsonString(in_.Raw(head.number), &text_);
    } else if (head.type == CborType::kTag) {
      TypedArray(TypedElements(head.number));
    } else if (head.type == CborType::kSimple) {
      Simple(head);
    } else {
      ExpectWellFormed(head.type != CborType::kBytes && depth < kJsonDepthMax);
      Container(head.type == CborType::kMap, head.number, depth + 1);
    }
  }

  void Container(bool is_map, uint64_t count, size_t depth) {
    text_ += is_map ? '{' : '[';
    for (uint64_t i = 0; i < count; ++i) {
      if (i > 0) text_ += ',';
      if (is_map) AppendJsonString(Bytes(CborType::kText), &text_);
      if (is_map) text_ += ':';
      Value(depth);
    }
    text_ += is_map ? '}' : ']';
  }

  void Simple(const CborHead& head) {
    if (head.detail == kCborTwoBytes) return Float(kFloat16.Decode(head.number));
    if (head.detail == kCborFourBytes) return Float(kFloat32.Decode(head.number));
    if (head.detail == kCborEightBytes) return Float(kFloat64.Decode(head.number));
    ExpectWellFormed(head.detail >= kCborFalse && head.detail <= kCborNull);
    text_ += head.detail == kCborNull ? "null" : head.detail == kCborTrue ? "true" : "false";
  }

  void Float(double value) {
    ExpectWellFormed(std::isfinite(value));
    AppendJsonFloat(value, &text_);
  }

  // Redis prints a narrow float with the digits of its own type.
  void TypedArray(const TypedElements& type) {
    text_ += '[';
    for (ByteReader in(Bytes(CborType::kBytes)); !in.AtEnd();) {
      if (type.format != nullptr) {
        const double value = type.format->Decode(ReadLittleEndian(in, type.bytes));
        Float(type.format->Narrow(value).value_or(INFINITY));
      } else {
        text_ += type.is_signed ? std::to_string(ReadSignedLittleEndian(in, type.bytes))
                                : std::to_string(ReadLittleEndian(in, type.bytes));
      }
      CheckJsonTextBytes(text_.size());
      if (!in.AtEnd()) text_ += ',';
    }
    text_ += ']';
  }

  ByteReader in_;
  std::string text_;
};

}  // namespace

std::string JsonTextOfCbor(std::string_view cbor) { return CborConverter(cbor).Convert(); }

}  // namespace kindred
