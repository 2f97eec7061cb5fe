// A string that holds a HyperLogLog, in the format of Redis: clients may move it between the two.
//
//   string := "HYLL" encoding:u8 unused:3*octet count:8*octet (dense | sparse)
//   dense  := 12288*octet              6 bits for each register, the lowest bit of an octet first
//
// `encoding` is 0 for dense and 1 for sparse (hyperloglog/sparse.h). `count` is a cached estimate,
// little-endian, and is stale if its highest bit is set. Kindred trusts one that is not stale, but
// never stores one: PFCOUNT would have to be a write.
//
// Malformed bytes fail the command with Redis's error (tree/tree_stop.h).
//
// A view, on the stack of one thread.
#ifndef KINDRED_HYPERLOGLOG_HYPERLOGLOG_H_
#define KINDRED_HYPERLOGLOG_HYPERLOGLOG_H_

#include <cstdint>
#include <span>
#include <string>
#include <string_view>

#include "hyperloglog/registers.h"

namespace kindred {

class HyperLogLog {
 public:
  // One that has counted nothing.
  HyperLogLog();
  // `bytes` outlives it.
  explicit HyperLogLog(std::string_view bytes);

  bool is_dense() const;
  // What follows the header.
  std::string_view body() const;

  int64_t Count() const;
  // Raises each register of `all` to the value that it has here.
  void MergeInto(HllRegisters& all) const;
  // Whether none of these would raise its register.
  bool Covers(std::span<const HllRegister> added) const;
  // The string with its registers raised to these. It becomes dense when it outgrows the sparse
  // encoding, and never becomes sparse again.
  std::string With(std::span<const HllRegister> added) const;
  // The dense string with this header, and `all` in the place of its registers.
  std::string DenseWith(const HllRegisters& all) const;

 private:
  std::string StaleHeader() const;

  std::string_view bytes_;
};

}  // namespace kindred

#endif  // KINDRED_HYPERLOGLOG_HYPERLOGLOG_H_
