// A term is what a document is found by: a tag, a word, a stem, a number or a place. Terms have no
// zero byte, and those of numbers are in the order of the numbers.
//
//   tag    := its text                 a zero byte is C0 80, as in Java's modified UTF-8
//           | its beginning, hash      if it is longer than kTermBytesMax
//   word   := "w" text | "s" stem      a stem only where it differs from the word
//   number := 10 bytes of 7 bits
//   place  := the number that is its score in a sorted set (geo/geo_point.h)
//
// Pure functions.
#ifndef KINDRED_SCHEMA_TERMS_H_
#define KINDRED_SCHEMA_TERMS_H_

#include <optional>
#include <string>
#include <string_view>

#include "geo/geo_point.h"
#include "schema/index_definition.h"

namespace kindred::search {

// In lower case, unless the field is CASESENSITIVE.
std::string TagTerm(const Field& field, std::string_view tag);
// Up to kTermBytesMax.
std::string TagOfTerm(std::string_view term);
// REQUIRES, for both: the text is folded
std::string WordTerm(std::string_view word);
std::string StemTerm(std::string_view stem);
std::string NumberTerm(double number);
std::string PlaceTerm(GeoPoint place);
double NumberOfTerm(std::string_view term);

// "longitude,latitude", or with a space. Nothing also if it is not on the grid.
std::optional<GeoPoint> ParsePlace(std::string_view text);

// A client's vector as it is stored and compared: for COSINE, with the length 1. It fails the
// command if the size is wrong, or a component is not finite.
std::string PrepareVector(const VectorOptions& options, std::string_view bytes);

}  // namespace kindred::search

#endif  // KINDRED_SCHEMA_TERMS_H_
