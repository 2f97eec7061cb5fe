#include "schema/terms.h"

#include <algorithm>
#include <bit>
#include <cmath>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <vector>

#include "base/hash.h"
#include "fmt/format.h"
#include "schema/argument_reader.h"
#include "schema/search_limits.h"
#include "schema/vector_components.h"
#include "text/words.h"
#include "tree/tree_stop.h"

namespace kindred::search {

namespace {

constexpr uint64_t kSignBit = uint64_t{1} << 63;
constexpr const char* kZeroInTag = "\xC0\x80";

std::string TermOfBits(uint64_t bits) {
  std::string term;
  for (int shift = 63; shift >= 0; shift -= 7) term += static_cast<char>(0x80 | bits >> shift);
  return term;
}

template <typename Float>
std::string PrepareComponents(const VectorOptions& options, std::string_view bytes) {
  std::vector<Float> components(options.dimensions);
  std::memcpy(static_cast<void*>(components.data()), bytes.data(), bytes.size());
  double squares = 0;
  for (const double component : components) squares += component * component;
  if (!std::isfinite(squares)) Fail("ERR a component of the vector is NaN, infinite or too large");
  if (options.metric == Metric::kCosine && squares > 0) {
    const double length = std::sqrt(squares);
    for (Float& component : components) component = static_cast<Float>(component / length);
  }
  return {reinterpret_cast<const char*>(components.data()), bytes.size()};
}

}  // namespace

std::string TagTerm(const Field& field, std::string_view tag) {
  std::string term = field.is_case_sensitive ? std::string(tag) : FullLowerCase(tag);
  if (term.size() > kTermBytesMax)
    term.replace(kTermBytesMax, std::string::npos, TermOfBits(Hash64(term)));
  for (size_t at = term.find('\0'); at != std::string::npos; at = term.find('\0', at))
    term.replace(at, 1, kZeroInTag);
  return term;
}

std::string TagOfTerm(std::string_view term) {
  std::string tag(term);
  for (size_t at = tag.find(kZeroInTag); at != std::string::npos; at = tag.find(kZeroInTag, at))
    tag.replace(at, std::strlen(kZeroInTag), 1, '\0');
  return tag.substr(0, kTermBytesMax);
}

std::string WordTerm(std::string_view word) {
  return std::string("w").append(word.substr(0, std::min(kTermBytesMax, word.find('\0'))));
}

std::string StemTerm(std::string_view stem) { return WordTerm(stem).replace(0, 1, "s"); }

std::string NumberTerm(double number) {
  const auto bits = std::bit_cast<uint64_t>(number == 0 ? 0.0 : number);
  return TermOfBits((bits & kSignBit) != 0 ? ~bits : bits | kSignBit);
}

std::string PlaceTerm(GeoPoint place) {
  // The grid has no cells for its eastern edge.
  constexpr double kLastLongitude = GeoPoint::kLongitudeMax - 1e-9;
  place.longitude = std::min(place.longitude, kLastLongitude);
  return NumberTerm(place.Score());
}

double NumberOfTerm(std::string_view term) {
  uint64_t bits = 0;
  for (const char byte : term) bits = bits << 7 | (byte & 0x7F);
  return std::bit_cast<double>((bits & kSignBit) != 0 ? bits ^ kSignBit : ~bits);
}

std::optional<GeoPoint> ParsePlace(std::string_view text) {
  const size_t gap = text.find_first_of(", "), second = text.find_first_not_of(", ", gap);
  if (second == std::string_view::npos) return std::nullopt;
  const auto longitude = ParseNumber(text.substr(0, gap)),
             latitude = ParseNumber(text.substr(second));
  if (!longitude || !latitude) return std::nullopt;
  const GeoPoint point = {*longitude, *latitude};
  return point.IsOnGrid() ? std::optional(point) : std::nullopt;
}

std::string PrepareVector(const VectorOptions& options, std::string_view bytes) {
  if (bytes.size() != options.bytes())
    Fail(fmt::format("ERR vector blob size ({}) does not match index's expected size ({})",
                     bytes.size(), options.bytes()));
  return WithComponent(options.type, [&]<typename Float>(Float) {
    return PrepareComponents<Float>(options, bytes);
  });
}

}  // namespace kindred::search
