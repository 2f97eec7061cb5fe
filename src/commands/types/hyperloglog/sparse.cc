#include "hyperloglog/sparse.h"

#include <algorithm>

#include "base/bytes.h"
#include "tree/tree_stop.h"

namespace kindred {
namespace {

constexpr std::string_view kHllCorrupted = "INVALIDOBJ Corrupted HLL object detected";

constexpr uint8_t kValueRunBit = 0x80;
constexpr uint8_t kLongRunBit = 0x40;
constexpr size_t kShortRunMax = 64;
constexpr size_t kValueRunMax = 4;
constexpr uint8_t kSparseValueMax = 32;

struct SparseRun {
  uint8_t value = 0;
  size_t length = 0;
  bool is_long = false;  // it takes two bytes
};

inline SparseRun ReadSparseRun(ByteReader& in) {
  const size_t first = in.U8();
  if ((first & kValueRunBit) != 0)
    return {static_cast<uint8_t>((first >> 2) % kSparseValueMax + 1), first % kValueRunMax + 1};
  if ((first & kLongRunBit) == 0) return {0, first + 1};
  const size_t second = in.U8();
  if (!in.ok()) Fail(kHllCorrupted);
  return {0, ((first - kLongRunBit) << 8) + second + 1, true};
}

void WriteZeroRun(size_t length, ByteWriter& out) {
  if (length > kShortRunMax) return out.U16(static_cast<uint16_t>((kLongRunBit << 8) + length - 1));
  if (length > 0) out.U8(static_cast<uint8_t>(length - 1));
}

// How many of the first registers fit in one run.
size_t ValueRunLength(std::span<const HllRegister> registers) {
  size_t length = 1;
  while (length < kValueRunMax && length < registers.size() &&
         registers[length].index == registers[0].index + length &&
         registers[length].value == registers[0].value) {
    ++length;
  }
  return length;
}

// Visits the registers that are not 0, by ascending index.
void ForSparseRegisters(std::string_view sparse, const auto& visit) {
  size_t index = 0;
  for (ByteReader in(sparse); !in.AtEnd();) {
    const SparseRun run = ReadSparseRun(in);
    if (index + run.length > kHllRegisters) Fail(kHllCorrupted);
    for (size_t i = 0; run.value != 0 && i < run.length; ++i)
      visit(static_cast<uint16_t>(index + i), run.value);
    index += run.length;
  }
  if (index != kHllRegisters) Fail(kHllCorrupted);
}

}  // namespace

std::vector<HllRegister> DecodeSparse(std::string_view sparse) {
  std::vector<HllRegister> used;
  ForSparseRegisters(sparse, [&](uint16_t index, uint8_t value) {
    used.push_back({index, value});
  });
  return used;
}

void MergeSparse(std::string_view sparse, HllRegisters& all) {
  ForSparseRegisters(
      sparse, [&](uint16_t index, uint8_t value) { all[index] = std::max(all[index], value); });
}

std::optional<std::string> EncodeSparse(std::span<const HllRegister> registers) {
  std::string sparse;
  ByteWriter out(&sparse);
  size_t written = 0;
  while (!registers.empty()) {
    const HllRegister first = registers.front();
    if (first.value > kSparseValueMax) return std::nullopt;
    const size_t length = ValueRunLength(registers);
    WriteZeroRun(first.index - written, out);
    out.U8(static_cast<uint8_t>(kValueRunBit + (first.value - 1u) * kValueRunMax + length - 1));
    written = first.index + length;
    registers = registers.subspan(length);
  }
  WriteZeroRun(kHllRegisters - written, out);
  return sparse;
}

std::string DescribeSparse(std::string_view sparse) {
  std::string text;
  for (ByteReader in(sparse); !in.AtEnd();) {
    const SparseRun run = ReadSparseRun(in);
    if (!text.empty()) text += ' ';
    if (run.value == 0) text += run.is_long ? "Z:" : "z:";
    if (run.value != 0) text += "v:" + std::to_string(run.value) + ",";
    text += std::to_string(run.length);
  }
  return text;
}

}  // namespace kindred
