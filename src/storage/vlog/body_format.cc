#include "vlog/body_format.h"

#include <lz4.h>

#include <cstring>

#include "base/bytes.h"
#include "base/crc64.h"
#include "base/hash.h"

namespace kindred {
namespace {

constexpr size_t kChecksumBytes = sizeof(uint64_t);

// False: that would save less than an eighth.
bool AppendCompressed(std::string_view body, std::string* out) {
  thread_local LZ4_stream_t state;
  if (body.empty() || body.size() > LZ4_MAX_INPUT_SIZE) return false;
  const size_t from = out->size(), bytes_max = body.size() - 1 - body.size() / 8;
  out->resize(from + bytes_max);
  const int bytes =
      LZ4_compress_fast_extState(&state, body.data(), out->data() + from,
                                 static_cast<int>(body.size()), static_cast<int>(bytes_max), 1);
  out->resize(from + bytes);
  return bytes != 0;
}

}  // namespace

void EncodeBody(std::string_view key, std::string_view body, std::string* out, bool may_compress) {
  const size_t from = out->size();
  if (!may_compress || !AppendCompressed(body, out)) out->append(body);
  out->append(key);
  ByteWriter(out).U64(Crc64(std::string_view(*out).substr(from)));
}

void TogglePlace(const BodyPlace& place, const LogRules& rules, std::span<char> bytes) {
  if (bytes.size() < kChecksumBytes || Sabotaged(rules.checksum_has_place)) return;
  char* const at = bytes.last(kChecksumBytes).data();
  uint64_t checksum = 0;
  std::memcpy(&checksum, at, kChecksumBytes);
  checksum ^= BigEndian(Hash64(ListingKey(place.segment, place.offset)));
  std::memcpy(at, &checksum, kChecksumBytes);
}

bool IsWholeBody(std::string_view key, std::string_view stored) {
  if (stored.size() < kChecksumBytes) return false;
  const std::string_view checked = stored.substr(0, stored.size() - kChecksumBytes);
  return checked.ends_with(key) &&
         ByteReader(stored.substr(checked.size())).U64() == Crc64(checked);
}

bool DecodeBody(std::string_view key, size_t value_bytes, size_t from, std::string* bytes) {
  const size_t payload_bytes = bytes->size() - from - key.size() - kChecksumBytes;
  if (payload_bytes >= value_bytes) {
    bytes->resize(from + value_bytes);
    return payload_bytes == value_bytes;
  }
  const std::string payload = bytes->substr(from, payload_bytes);
  bytes->resize(from + value_bytes);
  return LZ4_decompress_safe(payload.data(), bytes->data() + from, static_cast<int>(payload_bytes),
                             static_cast<int>(value_bytes)) == static_cast<int>(value_bytes);
}

}  // namespace kindred
