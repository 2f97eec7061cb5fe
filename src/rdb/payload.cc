#include "rdb/payload.h"

#include <utility>

#include "base/crc64.h"
#include "rdb/collection_objects.h"
#include "rdb/encoding.h"
#include "rdb/stream_object.h"
#include "resp/errors.h"

namespace kindred {
namespace {

constexpr uint64_t kVersionOfRedis70 = 10;
constexpr uint64_t kVersionOfRedis72 = 11;
constexpr uint64_t kVersionOfRedis74 = 12;
constexpr size_t kVersionBytes = 2;
constexpr size_t kChecksumBytes = kPayloadFooterBytes - kVersionBytes;

bool HasFieldExpiry(std::string_view object) {
  const auto type = static_cast<RdbType>(ByteReader(object).U8());
  return type == RdbType::kHashWithExpiry || type == RdbType::kHashListpackWithExpiry;
}

}  // namespace

std::string WithPayloadFooter(std::string object) {
  const uint64_t version = HasFieldExpiry(object) ? kVersionOfRedis74 : kVersionOfRedis70;
  AppendLittleEndian(version, kVersionBytes, &object);
  AppendLittleEndian(Crc64(object), kChecksumBytes, &object);
  return object;
}

std::string_view WithoutPayloadFooter(std::string_view payload) {
  if (payload.size() < kPayloadFooterBytes) Fail(kDumpChecksum);
  const std::string_view object = payload.substr(0, payload.size() - kPayloadFooterBytes);
  ByteReader footer(payload.substr(object.size()));
  const uint64_t version_max = HasFieldExpiry(object) ? kVersionOfRedis74 : kVersionOfRedis72;
  if (ReadLittleEndian(footer, kVersionBytes) > version_max) Fail(kDumpChecksum);
  const uint64_t checksum = Crc64(payload.substr(0, payload.size() - kChecksumBytes));
  if (ReadLittleEndian(footer, kChecksumBytes) != checksum) Fail(kDumpChecksum);
  return object;
}

std::string DumpPayload(CommandKey& key, const Call& call) {
  const ValueView& value = *key.value();
  std::string object;
  RdbWriter out(&object);
  if (value.kind == Kind::kString) {
    object.reserve(1 + RdbStringBytes(value.payload) + kPayloadFooterBytes);
    out.Type(RdbType::kString);
    out.String(value.payload);
  } else if (value.kind == Kind::kHash) {
    WriteHashObject(Hash(*key.Find(value.kind), call.now_ms), call, out);
  } else if (value.kind == Kind::kList) {
    WriteListObject(List(*key.Find(value.kind)), out);
  } else if (value.kind == Kind::kSet) {
    WriteSetObject(Set(*key.Find(value.kind)), out);
  } else if (value.kind == Kind::kSortedSet) {
    WriteSortedSetObject(SortedSet(*key.Find(value.kind)), out);
  } else {
    WriteStreamObject(Stream(*key.Find(Kind::kStream)), out);
  }
  return WithPayloadFooter(std::move(object));
}

bool RestorePayload(std::string_view payload, uint64_t expires_ms, CommandKey& key,
                    const Call& call) {
  RdbReader in(WithoutPayloadFooter(payload), call.value_bytes_max);
  switch (const auto type = static_cast<RdbType>(in.Byte())) {
    case RdbType::kString:
      key.Take(Change::Put({Kind::kString, expires_ms, in.String()}));
      return true;
    case RdbType::kHash:
    case RdbType::kHashZiplist:
    case RdbType::kHashListpack:
    case RdbType::kHashWithExpiry:
    case RdbType::kHashListpackWithExpiry:
      return ReadHashObject(type, in, call,
                            Hash(key.Replace(Kind::kHash, expires_ms), call.now_ms));
    case RdbType::kList:
    case RdbType::kListZiplist:
    case RdbType::kListQuicklist:
    case RdbType::kListQuicklist2:
      ReadListObject(type, in, List(key.Replace(Kind::kList, expires_ms)));
      return true;
    case RdbType::kSet:
    case RdbType::kSetIntset:
    case RdbType::kSetListpack:
      ReadSetObject(type, in, Set(key.Replace(Kind::kSet, expires_ms)));
      return true;
    case RdbType::kSortedSet:
    case RdbType::kSortedSetOfText:
    case RdbType::kSortedSetZiplist:
    case RdbType::kSortedSetListpack:
      ReadSortedSetObject(type, in, SortedSet(key.Replace(Kind::kSortedSet, expires_ms)));
      return true;
    case RdbType::kStream1:
    case RdbType::kStream2:
    case RdbType::kStream3:
      ReadStreamObject(type, in, Stream(key.Replace(Kind::kStream, expires_ms)));
      return true;
    case RdbType::kFunctions:
      break;
  }
  Fail(kDumpFormat);
}

}  // namespace kindred
