#include "vectors/distance.h"

#include <array>
#include <cmath>
#include <cstddef>
#include <cstring>
#include <limits>
#include <numeric>

#include "vectors/avx_kernels.h"

namespace kindred::search {

namespace {

FloatKernels KernelsOfThisProcessor() {
#ifdef __x86_64__
  if (__builtin_cpu_supports("avx")) return AvxKernels();
#endif
  return {};
}

// For what hnswlib has no instructions for. The lanes let the compiler vectorize it.
template <typename Float>
Float SumOver(const char* a, const char* b, size_t from, size_t to, auto term) {
  const auto term_at = [&](size_t i) {
    Float x, y;
    std::memcpy(&x, a + i * sizeof(Float), sizeof(Float));
    std::memcpy(&y, b + i * sizeof(Float), sizeof(Float));
    return term(x, y);
  };
  std::array<Float, 4> lanes = {};
  for (; from + lanes.size() <= to; from += lanes.size()) {
    for (size_t i = 0; i < lanes.size(); ++i) lanes[i] += term_at(from + i);
  }
  for (; from < to; ++from) lanes[0] += term_at(from);
  return std::accumulate(lanes.begin(), lanes.end(), Float{0});
}

template <typename Float>
Float DistanceWith(const FloatKernels& kernels, const VectorOptions& options, const char* a,
                   const char* b) {
  const size_t count = options.dimensions;
  const size_t head =
      kernels.squared_distance == nullptr ? 0 : count - count % FloatKernels::kBlock;
  if (options.metric == Metric::kL2) {
    return (head == 0 ? 0 : kernels.squared_distance(a, b, &head)) +
           SumOver<Float>(a, b, head, count, [](Float x, Float y) { return (x - y) * (x - y); });
  }
  return (head == 0 ? 1 : kernels.one_minus_product(a, b, &head)) -
         SumOver<Float>(a, b, head, count, [](Float x, Float y) { return x * y; });
}

}  // namespace

double Distance(const VectorOptions& options, const char* a, const char* b) {
  static const FloatKernels kernels = KernelsOfThisProcessor();
  const double distance = options.is_float64 ? DistanceWith<double>({}, options, a, b)
                                             : DistanceWith<float>(kernels, options, a, b);
  return std::isnan(distance) ? std::numeric_limits<double>::infinity() : distance;
}

}  // namespace kindred::search
