#include "json/json_value.h"

#include <bit>
#include <cmath>

namespace kindred {

JsonValue::JsonValue(std::string_view bytes, size_t depth)
    : begin_(bytes.data()), depth_(static_cast<uint32_t>(depth)) {
  TakeBytes(1, &bytes);
  if (type() == JsonType::kInteger) {
    TakeVarint(&bytes);
  } else if (is_number()) {
    TakeBytes(sizeof(uint64_t), &bytes);
  } else if (is_string()) {
    TakeBytes(TakeVarint(&bytes), &bytes);
  } else if (is_container()) {
    const uint32_t size = ByteReader(TakeBytes(kContainerHeadBytes - 1, &bytes)).U32();
    TakeBytes(size, &bytes);
    if (type() > JsonType::kObject || depth >= kJsonDepthMax) FailAsDamaged();
  }
  bytes_ = static_cast<uint32_t>(bytes.data() - begin_);
}

std::string_view JsonValue::type_name() const {
  constexpr std::string_view kNames[] = {"null",   "boolean", "boolean", "integer", "integer",
                                         "number", "string",  "array",   "object"};
  return kNames[static_cast<size_t>(type())];
}

int64_t JsonValue::integer() const {
  std::string_view rest = bytes().substr(1);
  const uint64_t zigzag = TakeVarint(&rest);
  return static_cast<int64_t>((zigzag >> 1) ^ (0 - (zigzag & 1)));
}

uint64_t JsonValue::unsigned_integer() const { return ByteReader(bytes().substr(1)).U64(); }

double JsonValue::number() const {
  if (type() == JsonType::kInteger) return static_cast<double>(integer());
  if (type() == JsonType::kUnsigned) return static_cast<double>(unsigned_integer());
  const auto value = std::bit_cast<double>(unsigned_integer());
  if (!std::isfinite(value)) FailAsDamaged();
  return value;
}

std::string_view JsonValue::string() const {
  std::string_view rest = bytes().substr(1);
  TakeVarint(&rest);
  return rest;
}

size_t JsonValue::size() const { return ByteReader(bytes().substr(1 + sizeof(uint32_t))).U32(); }

void JsonEncoder::Integer(int64_t value) {
  Tag(JsonType::kInteger);
  ByteWriter(out_).Varint((static_cast<uint64_t>(value) << 1) ^ static_cast<uint64_t>(value >> 63));
}

void JsonEncoder::Unsigned(uint64_t value) {
  if (value <= INT64_MAX) return Integer(static_cast<int64_t>(value));
  Tag(JsonType::kUnsigned);
  ByteWriter(out_).U64(value);
}

void JsonEncoder::Float(double value) {
  Tag(JsonType::kFloat);
  ByteWriter(out_).U64(std::bit_cast<uint64_t>(value));
}

void JsonEncoder::String(std::string_view value) {
  Tag(JsonType::kString);
  ByteWriter(out_).Bytes(value);
}

size_t JsonEncoder::Open(JsonType type) {
  Tag(type);
  out_->append(JsonValue::kContainerHeadBytes - 1, '\0');
  return out_->size() - JsonValue::kContainerHeadBytes;
}

void JsonEncoder::Close(size_t begin, size_t count) {
  const std::string head = JsonContainerHead(out_->size() - begin, count);
  head.copy(out_->data() + begin + 1, head.size());
}

std::string JsonContainerHead(size_t bytes, size_t count) {
  std::string head;
  ByteWriter out(&head);
  out.U32(static_cast<uint32_t>(bytes - JsonValue::kContainerHeadBytes));
  out.U32(static_cast<uint32_t>(count));
  return head;
}

}  // namespace kindred
