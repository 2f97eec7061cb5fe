#ifndef KINDRED_REST_REQUEST_PARSING_H_
#define KINDRED_REST_REQUEST_PARSING_H_

// From a request's query, headers and body to what it asks for. Whatever is unknown is refused: a
// misspelled context would otherwise turn a safe write into one that replaces everything.
//
// Pure functions. They throw BadRequest, which the routes turn into the response.

#include <cstddef>
#include <cstdint>
#include <initializer_list>
#include <string>
#include <string_view>

#include "http/http_message.h"
#include "rest/key_operation.h"

namespace kindred {

// Beyond each of them, 400.
inline constexpr size_t kBatchOperationsMax = 1000;
inline constexpr int kJsonDepthMax = 8;
inline constexpr size_t kJsonItemsMax = 20 * kBatchOperationsMax;  // Names and values.
inline constexpr int64_t kTtlSecMax = int64_t{1} << 32;

struct BadRequest {
  HttpProblem problem;
};

// The query has no other parameters than these, db, r and w.
void ExpectParameters(const HttpRequest& request, std::initializer_list<std::string_view> names);
int64_t ParseNumber(std::string_view name, std::string_view text, int64_t min, int64_t max);

// `bytes_max`: of a key or a value; beyond it, 413.
KeyOperation ParseOperation(const HttpRequest& request, KeyOperation::Verb verb, size_t bytes_max);
KeyBatch ParseBatch(const HttpRequest& request, size_t bytes_max);
int64_t ParseIncrement(const HttpRequest& request);
std::string ParseSuffix(const HttpRequest& request, size_t bytes_max);

// The client prefers a value's bytes to JSON.
bool AcceptsBytes(const HttpRequest& request);

}  // namespace kindred

#endif  // KINDRED_REST_REQUEST_PARSING_H_
