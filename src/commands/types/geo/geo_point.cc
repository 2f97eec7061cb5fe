#include "geo/geo_point.h"

#include <algorithm>
#include <cmath>
#include <string_view>

namespace kindred {
namespace {

// Moves bit i to bit 2i.
uint64_t SpreadBits(uint32_t number) {
  uint64_t bits = number;
  bits = (bits | bits << 16) & 0x0000ffff0000ffff;
  bits = (bits | bits << 8) & 0x00ff00ff00ff00ff;
  bits = (bits | bits << 4) & 0x0f0f0f0f0f0f0f0f;
  bits = (bits | bits << 2) & 0x3333333333333333;
  return (bits | bits << 1) & 0x5555555555555555;
}

// Moves bit 2i to bit i.
uint32_t GatherBits(uint64_t bits) {
  bits &= 0x5555555555555555;
  bits = (bits | bits >> 1) & 0x3333333333333333;
  bits = (bits | bits >> 2) & 0x0f0f0f0f0f0f0f0f;
  bits = (bits | bits >> 4) & 0x00ff00ff00ff00ff;
  bits = (bits | bits >> 8) & 0x0000ffff0000ffff;
  return static_cast<uint32_t>(bits | bits >> 16);
}

uint64_t Interleaved(uint32_t column, uint32_t row) {
  return SpreadBits(column) << 1 | SpreadBits(row);
}

// An axis goes from -max to max degrees, in 2^level cells.
uint32_t CellOfAxis(double degrees, double max, int level) {
  return static_cast<uint32_t>(std::ldexp((degrees + max) / (2 * max), level));
}

double DegreesOfCell(double index, double max, int level) {
  return std::ldexp(index, -level) * (2 * max) - max;
}

double ScoreOfCellNumber(uint64_t number, int level) {
  return static_cast<double>(number << 2 * (GeoCell::kLevelMax - level));
}

}  // namespace

GeoPoint GeoPoint::OfScore(double score) {
  // ZADD may have given it any score.
  const bool fits = std::abs(score) < 0x1p63;
  const auto bits = static_cast<uint64_t>(fits ? static_cast<int64_t>(score) : 0);
  const GeoCell cell = {GatherBits(bits >> 1), GatherBits(bits)};
  const GeoPoint low = cell.SouthWest(), high = cell.NorthEast();
  return {std::min((low.longitude + high.longitude) / 2, kLongitudeMax),
          std::min((low.latitude + high.latitude) / 2, kLatitudeMax)};
}

bool GeoPoint::IsOnGrid() const {
  return std::abs(longitude) <= kLongitudeMax && std::abs(latitude) <= kLatitudeMax;
}

double GeoPoint::Score() const { return GeoCell::Of(*this, GeoCell::kLevelMax).FirstScore(); }

std::string GeoPoint::Geohash() const {
  constexpr std::string_view kDigits = "0123456789bcdefghjkmnpqrstuvwxyz";
  constexpr int kDigitBits = 5;
  constexpr int kLevel = GeoCell::kLevelMax;
  const uint64_t bits =
      Interleaved(CellOfAxis(longitude, kLongitudeMax, kLevel), CellOfAxis(latitude, 90, kLevel));
  std::string text;
  for (int shift = 2 * kLevel - kDigitBits; shift >= 0; shift -= kDigitBits)
    text += kDigits[(bits >> shift) % kDigits.size()];
  return text + '0';  // 52 bits are too few for the last digit
}

double GeoPoint::MetersTo(const GeoPoint& other) const {
  const double from = latitude * kRadiansPerDegree, to = other.latitude * kRadiansPerDegree;
  const double across =
      std::sin((other.longitude * kRadiansPerDegree - longitude * kRadiansPerDegree) / 2);
  if (across == 0) return kEarthRadiusMeters * std::abs(to - from);
  const double up = std::sin((to - from) / 2);
  const double haversine = up * up + std::cos(from) * std::cos(to) * across * across;
  return 2 * kEarthRadiusMeters * std::asin(std::sqrt(std::min(haversine, 1.0)));
}

GeoCell GeoCell::Of(const GeoPoint& point, int level) {
  return {CellOfAxis(point.longitude, GeoPoint::kLongitudeMax, level),
          CellOfAxis(point.latitude, GeoPoint::kLatitudeMax, level), level};
}

GeoPoint GeoCell::SouthWest() const {
  return {DegreesOfCell(column, GeoPoint::kLongitudeMax, level),
          DegreesOfCell(row, GeoPoint::kLatitudeMax, level)};
}

GeoPoint GeoCell::NorthEast() const {
  return {DegreesOfCell(column + 1.0, GeoPoint::kLongitudeMax, level),
          DegreesOfCell(row + 1.0, GeoPoint::kLatitudeMax, level)};
}

GeoCell GeoCell::Neighbor(int east, int north) const {
  const auto moved = [&](uint32_t index, int by) {
    return by == 0 ? index : (index + static_cast<uint32_t>(by)) % (uint32_t{1} << level);
  };
  return {moved(column, east), moved(row, north), level};
}

double GeoCell::FirstScore() const { return ScoreOfCellNumber(Interleaved(column, row), level); }
double GeoCell::EndScore() const { return ScoreOfCellNumber(Interleaved(column, row) + 1, level); }

}  // namespace kindred
