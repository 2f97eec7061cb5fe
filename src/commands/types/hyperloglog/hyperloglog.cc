#include "hyperloglog/hyperloglog.h"

#include <algorithm>
#include <optional>
#include <vector>

#include "base/little_endian.h"
#include "hyperloglog/sparse.h"
#include "strings/vectorized.h"
#include "tree/tree_stop.h"

namespace kindred {
namespace {

constexpr std::string_view kNotHyperLogLog =
    "WRONGTYPE Key is not a valid HyperLogLog string value.";

constexpr std::string_view kEmptyHyperLogLog("HYLL\1\0\0\0\0\0\0\0\0\0\0\0\x7f\xff", 18);
constexpr size_t kHllEncodingAt = 4, kHllCountAt = 8, kHllHeaderBytes = 16;
constexpr char kHllDense = 0, kHllSparse = 1;
constexpr uint8_t kHllStaleBit = 0x80;  // in the header's last byte

constexpr size_t kDenseBits = 6;
constexpr size_t kDenseBytes = kHllRegisters * kDenseBits / 8;
constexpr size_t kSparseStringBytesMax = 3000;  // Redis's default hll-sparse-max-bytes

uint8_t DenseValue(std::string_view dense, size_t index) {
  const size_t at = index * kDenseBits / 8, shift = index * kDenseBits % 8;
  size_t bits = static_cast<uint8_t>(dense[at]);
  if (shift + kDenseBits > 8) bits |= size_t{static_cast<uint8_t>(dense[at + 1])} << 8;
  return (bits >> shift) & kHllValueMax;
}

void RaiseDense(std::span<const HllRegister> added, std::string& dense) {
  for (const auto [index, value] : added) {
    const uint8_t old = DenseValue(dense, index);
    if (old >= value) continue;
    const size_t at = index * kDenseBits / 8, shift = index * kDenseBits % 8;
    const int flipped = (old ^ value) << shift;
    dense[at] = static_cast<char>(dense[at] ^ flipped);
    if (shift + kDenseBits > 8) dense[at + 1] = static_cast<char>(dense[at + 1] ^ (flipped >> 8));
  }
}

// Three bytes hold four registers.
VECTORIZED void MergeDense(const char* __restrict dense, uint8_t* __restrict all) {
  for (size_t i = 0; i < kHllRegisters / 4; ++i) {
    const auto a = static_cast<uint8_t>(dense[3 * i]), b = static_cast<uint8_t>(dense[3 * i + 1]),
               c = static_cast<uint8_t>(dense[3 * i + 2]);
    all[4 * i] = std::max<uint8_t>(all[4 * i], a & kHllValueMax);
    all[4 * i + 1] = std::max<uint8_t>(all[4 * i + 1], (a >> 6 | b << 2) & kHllValueMax);
    all[4 * i + 2] = std::max<uint8_t>(all[4 * i + 2], (b >> 4 | c << 4) & kHllValueMax);
    all[4 * i + 3] = std::max<uint8_t>(all[4 * i + 3], c >> 2);
  }
}

VECTORIZED void EncodeDense(const uint8_t* __restrict all, char* __restrict dense) {
  for (size_t i = 0; i < kHllRegisters / 4; ++i) {
    dense[3 * i] = static_cast<char>(all[4 * i] | all[4 * i + 1] << 6);
    dense[3 * i + 1] = static_cast<char>(all[4 * i + 1] >> 2 | all[4 * i + 2] << 4);
    dense[3 * i + 2] = static_cast<char>(all[4 * i + 2] >> 4 | all[4 * i + 3] << 2);
  }
}

// `used` and the result have each index once, in ascending order.
std::vector<HllRegister> RaisedSparse(std::vector<HllRegister> used,
                                      std::span<const HllRegister> added) {
  const auto greatest_first = [](HllRegister a, HllRegister b) {
    return a.index != b.index ? a.index < b.index : a.value > b.value;
  };
  const auto first_added = used.insert(used.end(), added.begin(), added.end());
  std::sort(first_added, used.end(), greatest_first);
  std::inplace_merge(used.begin(), first_added, used.end(), greatest_first);
  const auto is_same = [](const HllRegister& a, const HllRegister& b) {
    return a.index == b.index;
  };
  used.erase(std::unique(used.begin(), used.end(), is_same), used.end());
  return used;
}

}  // namespace

HyperLogLog::HyperLogLog() : bytes_(kEmptyHyperLogLog) {}

HyperLogLog::HyperLogLog(std::string_view bytes) : bytes_(bytes) {
  if (bytes.size() < kHllHeaderBytes || !bytes.starts_with("HYLL")) Fail(kNotHyperLogLog);
  if (is_dense() ? body().size() != kDenseBytes : bytes[kHllEncodingAt] != kHllSparse)
    Fail(kNotHyperLogLog);
}

bool HyperLogLog::is_dense() const { return bytes_[kHllEncodingAt] == kHllDense; }

std::string_view HyperLogLog::body() const { return bytes_.substr(kHllHeaderBytes); }

int64_t HyperLogLog::Count() const {
  const uint64_t cached = LittleEndianWord(bytes_.substr(kHllCountAt, 8));
  if (cached <= INT64_MAX) return static_cast<int64_t>(cached);
  HllRegisters all = {};
  MergeInto(all);
  return EstimateCardinality(all);
}

void HyperLogLog::MergeInto(HllRegisters& all) const {
  is_dense() ? MergeDense(body().data(), all.data()) : MergeSparse(body(), all);
}

bool HyperLogLog::Covers(std::span<const HllRegister> added) const {
  if (is_dense() || added.empty()) {
    return std::ranges::all_of(
        added, [&](HllRegister one) { return DenseValue(body(), one.index) >= one.value; });
  }
  HllRegisters all = {};
  MergeInto(all);
  return std::ranges::all_of(added, [&](HllRegister one) { return all[one.index] >= one.value; });
}

std::string HyperLogLog::StaleHeader() const {
  std::string header(bytes_.substr(0, kHllHeaderBytes));
  header.back() = static_cast<char>(header.back() | kHllStaleBit);
  return header;
}

std::string HyperLogLog::With(std::span<const HllRegister> added) const {
  if (is_dense()) {
    std::string dense(body());
    RaiseDense(added, dense);
    return StaleHeader() + dense;
  }
  const std::vector<HllRegister> used = RaisedSparse(DecodeSparse(body()), added);
  const std::optional<std::string> sparse = EncodeSparse(used);
  if (sparse.has_value() && kHllHeaderBytes + sparse->size() <= kSparseStringBytesMax)
    return StaleHeader() + *sparse;
  HllRegisters all = {};
  for (const auto [index, value] : used) all[index] = value;
  return DenseWith(all);
}

std::string HyperLogLog::DenseWith(const HllRegisters& all) const {
  std::string bytes = StaleHeader();
  bytes[kHllEncodingAt] = kHllDense;
  bytes.resize(kHllHeaderBytes + kDenseBytes);
  EncodeDense(all.data(), &bytes[kHllHeaderBytes]);
  return bytes;
}

}  // namespace kindred
