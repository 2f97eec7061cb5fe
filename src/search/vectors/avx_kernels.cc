#include "vectors/avx_kernels.h"

#include <hnswlib/hnswlib.h>

namespace kindred::search {

FloatKernels AvxKernels() {
  return {hnswlib::L2Space(FloatKernels::kBlock).get_dist_func(),
          hnswlib::InnerProductSpace(FloatKernels::kBlock).get_dist_func()};
}

}  // namespace kindred::search
