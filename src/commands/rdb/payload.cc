#include "rdb/payload.h"

#include <utility>

#include "base/crc64.h"
#include "json/json_work.h"
#include "rdb/encoding.h"
#include "rdb/object_parser.h"
#include "rdb/object_writer.h"
#include "rdb/store_object.h"
#include "resp/errors.h"

namespace kindred {
namespace {

constexpr uint64_t kVersionOfRedis70 = 10;
constexpr uint64_t kVersionOfRedis74 = 12;
constexpr size_t kVersionBytes = 2;
constexpr size_t kChecksumBytes = kPayloadFooterBytes - kVersionBytes;

uint64_t VersionForObject(std::string_view object) {
  const auto type = static_cast<RdbType>(ByteReader(object).U8());
  if (type == RdbType::kStream5) return kRdbVersionOfRedis88;
  const bool has_field_expiry =
      type == RdbType::kHashWithExpiry || type == RdbType::kHashListpackWithExpiry;
  return has_field_expiry ? kVersionOfRedis74 : kVersionOfRedis70;
}

}  // namespace

std::string WithPayloadFooter(std::string object) {
  const uint64_t version = VersionForObject(object);
  return WithPayloadFooter(std::move(object), version);
}

std::string WithPayloadFooter(std::string object, uint64_t version) {
  AppendLittleEndian(version, kVersionBytes, &object);
  AppendLittleEndian(Crc64(object), kChecksumBytes, &object);
  return object;
}

std::string_view WithoutPayloadFooter(std::string_view payload) {
  if (payload.size() < kPayloadFooterBytes) Fail(kDumpChecksum);
  const std::string_view object = payload.substr(0, payload.size() - kPayloadFooterBytes);
  ByteReader footer(payload.substr(object.size()));
  if (!IsKnownRdbVersion(ReadLittleEndian(footer, kVersionBytes))) Fail(kDumpChecksum);
  const uint64_t checksum = Crc64(payload.substr(0, payload.size() - kChecksumBytes));
  if (ReadLittleEndian(footer, kChecksumBytes) != checksum) Fail(kDumpChecksum);
  return object;
}

uint64_t PayloadVersion(std::string_view payload) {
  ByteReader footer(payload.substr(payload.size() - kPayloadFooterBytes));
  return ReadLittleEndian(footer, kVersionBytes);
}

std::string DumpPayload(CommandKey& key, const Call& call) {
  const ValueView& value = *key.value();
  std::string object;
  RdbWriter out(&object);
  if (!IsCollection(value.kind)) {
    if (value.kind == Kind::kJson) JsonWork(call.pages).ConvertBytes(value.payload.size());
    object.reserve(1 + RdbStringBytes(value.payload) + kPayloadFooterBytes);
    out.Type(PlainRdbType(value.kind));
    WritePlainObject(value, out);
  } else {
    const auto open = [&]() -> Collection& { return *key.Find(value.kind); };
    ObjectWriter writer(open, {call.now_ms, call.epoch_ms}, out);
    out.Type(writer.type());
    writer.Write();
  }
  return WithPayloadFooter(std::move(object));
}

bool RestorePayload(std::string_view payload, uint64_t expires_ms, CommandKey& key,
                    const Call& call) {
  RdbReader in(WithoutPayloadFooter(payload), call.value_bytes_max);
  const auto type = static_cast<RdbType>(in.Byte());
  RdbObject object = ParseObject(type, PayloadVersion(payload), in);
  ExpectWellFormed(in.AtEnd());
  return StoreObject(std::move(object), expires_ms, key, call);
}

}  // namespace kindred
