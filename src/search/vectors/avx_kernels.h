// hnswlib's distance functions with AVX. The library selects its instructions when it is compiled,
// so this source alone is compiled for AVX, and only for x86-64.
#ifndef KINDRED_VECTORS_AVX_KERNELS_H_
#define KINDRED_VECTORS_AVX_KERNELS_H_

#include <cstddef>

namespace kindred::search {

struct FloatKernels {
  static constexpr size_t kBlock = 16;
  // `count` points to a size_t, which is a multiple of kBlock.
  using Function = float (*)(const void* a, const void* b, const void* count);

  Function squared_distance;
  Function one_minus_product;
};

// REQUIRES: on x86-64, the processor has AVX
FloatKernels AvxKernels();

}  // namespace kindred::search

#endif  // KINDRED_VECTORS_AVX_KERNELS_H_
