// The bounds of definitions, documents and queries. docs/reference/limits.md states them.
#ifndef KINDRED_SCHEMA_SEARCH_LIMITS_H_
#define KINDRED_SCHEMA_SEARCH_LIMITS_H_

#include <cstddef>
#include <cstdint>

namespace kindred::search {

// Beyond these, FT.CREATE and its relatives fail.
inline constexpr size_t kIndexesMax = 256;
inline constexpr size_t kAliasesMax = 1024;
inline constexpr size_t kFieldsMax = 1024;
inline constexpr size_t kPrefixesMax = 64;
inline constexpr size_t kCatalogBytesMax = size_t{1} << 20;
inline constexpr size_t kDimensionsMax = 32768;
inline constexpr size_t kLinksMax = 512;
inline constexpr size_t kEfConstructionMax = 4096;

// A word is cut off here, and the rest of a tag is hashed.
inline constexpr size_t kTermBytesMax = 4096;
// Beyond these, a document is not indexed.
inline constexpr size_t kDocumentTermsMax = 1'000'000;
inline constexpr size_t kFieldVectorsMax = 10'000;
inline constexpr size_t kDocumentIndexBytesMax = size_t{64} << 20;

// Beyond these, a query fails.
inline constexpr size_t kRequestBytesMax = size_t{4} << 20;
inline constexpr size_t kQueryDepthMax = 512;  // Libraries add a level for each "and" and "or".
inline constexpr size_t kQueryTermsMax = 65536;
inline constexpr size_t kVectorClausesMax = 16;
inline constexpr size_t kEfRuntimeMax = 100'000;
inline constexpr size_t kExpansionsMax = 1'000'000;
inline constexpr size_t kVectorMatchesMax = 7'000'000;
inline constexpr size_t kResultsMax = 1'000'000;
inline constexpr size_t kResultBytesMax = size_t{256} << 20;  // in memory
inline constexpr size_t kAnswerBytesMax = size_t{64} << 20;   // between nodes
inline constexpr size_t kColumnsMax = 1024;
inline constexpr size_t kExpressionDepthMax = 128;
inline constexpr size_t kExpressionTermsMax = 4096;
inline constexpr size_t kComputedBytesMax = size_t{1} << 20;

inline constexpr uint64_t kDefaultTimeoutMs = 10'000;
inline constexpr uint64_t kTimeoutMsMax = 60'000;

}  // namespace kindred::search

#endif  // KINDRED_SCHEMA_SEARCH_LIMITS_H_
