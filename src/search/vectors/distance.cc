#include "vectors/distance.h"

#ifdef __x86_64__
#include <immintrin.h>
#endif

#include <algorithm>
#include <array>
#include <bit>
#include <cmath>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <limits>
#include <numeric>
#include <type_traits>

#include "schema/vector_components.h"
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

#ifdef __x86_64__
// Returns how many it has widened.
template <typename Half>
[[gnu::target("avx2,f16c")]] size_t WidenWithAvx2(const char* bytes, size_t count, float* floats) {
  size_t done = 0;
  for (; done + 8 <= count; done += 8) {
    __m128i halves;
    std::memcpy(&halves, bytes + done * sizeof(Half), sizeof(halves));
    _mm256_storeu_ps(floats + done, std::is_same_v<Half, Float16>
                                        ? _mm256_cvtph_ps(halves)
                                        : _mm256_castsi256_ps(_mm256_slli_epi32(
                                              _mm256_cvtepu16_epi32(halves), 16)));
  }
  return done;
}
#endif

template <typename Half>
const char* Widen(const char* bytes, size_t count, float* floats) {
  size_t done = 0;
#ifdef __x86_64__
  if (__builtin_cpu_supports("avx2")) done = WidenWithAvx2<Half>(bytes, count, floats);
#endif
  for (; done < count; ++done) {
    uint16_t bits = 0;
    std::memcpy(&bits, bytes + done * sizeof(bits), sizeof(bits));
    floats[done] = std::bit_cast<Half>(bits);
  }
  return reinterpret_cast<const char*>(floats);
}

// Widens a part at a time.
template <typename Half>
float HalfDistance(const FloatKernels& kernels, VectorOptions options, const char* a,
                   const char* b) {
  constexpr size_t kPart = 256;
  const double of_nothing = options.metric == Metric::kL2 ? 0 : 1;
  double sum = of_nothing;
  alignas(32) std::array<float, kPart> x, y;
  for (size_t left = options.dimensions; left > 0; left -= options.dimensions) {
    options.dimensions = std::min(left, kPart);
    sum += DistanceWith<float>(kernels, options, Widen<Half>(a, options.dimensions, x.data()),
                               Widen<Half>(b, options.dimensions, y.data())) -
           of_nothing;
    a += options.bytes();
    b += options.bytes();
  }
  return static_cast<float>(sum);
}

}  // namespace

double Distance(const VectorOptions& options, const char* a, const char* b) {
  static const FloatKernels kernels = KernelsOfThisProcessor();
  const double distance = WithComponent(options.type, [&]<typename Float>(Float) -> double {
    if constexpr (std::is_class_v<Float>) {
      return HalfDistance<Float>(kernels, options, a, b);
    } else {
      return DistanceWith<Float>(std::is_same_v<Float, float> ? kernels : FloatKernels(), options,
                                 a, b);
    }
  });
  return std::isnan(distance) ? std::numeric_limits<double>::infinity() : distance;
}

double NearestDistance(const VectorOptions& options, std::string_view vector,
                       std::string_view vectors) {
  double nearest = std::numeric_limits<double>::infinity();
  for (; vectors.size() >= options.bytes(); vectors.remove_prefix(options.bytes()))
    nearest = std::min(nearest, Distance(options, vector.data(), vectors.data()));
  return nearest;
}

}  // namespace kindred::search
