#include "schema/terms.h"

#include <algorithm>
#include <bit>
#include <cmath>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <vector>

#include "fmt/format.h"
#include "schema/argument_reader.h"
#include "schema/search_limits.h"
#include "text/words.h"
#include "tree/tree_stop.h"

namespace kindred::search {

namespace {

constexpr uint64_t kSignBit = uint64_t{1} << 63;

template <typename Float>
std::string PrepareComponents(const VectorOptions& options, std::string_view bytes) {
  std::vector<Float> components(options.dimensions);
  std::memcpy(components.data(), bytes.data(), bytes.size());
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
  tag = tag.substr(0, kTermBytesMax);
  std::string term = field.is_case_sensitive ? std::string(tag) : FoldCase(tag);
  for (size_t at = term.find('\0'); at != std::string::npos; at = term.find('\0', at))
    term.replace(at, 1, "\xC0\x80");
  return term;
}

std::string WordTerm(std::string_view word) {
  return std::string("w").append(word.substr(0, std::min(kTermBytesMax, word.find('\0'))));
}

std::string StemTerm(std::string_view stem) { return WordTerm(stem).replace(0, 1, "s"); }

std::string NumberTerm(double number) {
  auto bits = std::bit_cast<uint64_t>(number == 0 ? 0.0 : number);
  bits = (bits & kSignBit) != 0 ? ~bits : bits | kSignBit;
  std::string term;
  for (int shift = 63; shift >= 0; shift -= 7) term += static_cast<char>(0x80 | bits >> shift);
  return term;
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
  return options.is_float64 ? PrepareComponents<double>(options, bytes)
                            : PrepareComponents<float>(options, bytes);
}

}  // namespace kindred::search
