// The sparse encoding of a HyperLogLog's registers: runs of equal values, in the order of their
// indexes. A field of n bits holds a number from 1 to 2^n, less one.
//
//   sparse := run*                              16384 registers in all
//   run    := "00" length:6                     zeros
//           | "01" length:14                    zeros; the high bits first
//           | "1" value:5 length:2
//
// Malformed bytes fail the command with INVALIDOBJ (tree/tree_stop.h). Pure functions, any thread.
#ifndef KINDRED_HYPERLOGLOG_SPARSE_H_
#define KINDRED_HYPERLOGLOG_SPARSE_H_

#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "hyperloglog/registers.h"

namespace kindred {

// The registers that are not 0, by ascending index.
std::vector<HllRegister> DecodeSparse(std::string_view sparse);
// The reverse. Nothing: a value is too large for this encoding.
std::optional<std::string> EncodeSparse(std::span<const HllRegister> registers);
// Raises each register of `all` to the value that it has in `sparse`.
void MergeSparse(std::string_view sparse, HllRegisters& all);

// For PFDEBUG DECODE: "Z:100 v:2,1 z:3 ...".
std::string DescribeSparse(std::string_view sparse);

}  // namespace kindred

#endif  // KINDRED_HYPERLOGLOG_SPARSE_H_
