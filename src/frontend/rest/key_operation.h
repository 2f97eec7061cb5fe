#ifndef KINDRED_REST_KEY_OPERATION_H_
#define KINDRED_REST_KEY_OPERATION_H_

// A get, put or delete of one key, and its result. A request has one of them, or a batch of many.
// Plain values.

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "http/http_conditions.h"
#include "http/http_problem.h"
#include "rest/key_state.h"

namespace kindred {

struct KeyOperation {
  enum class Verb : uint8_t { kGet, kPut, kDelete };

  bool writes() const { return verb != Verb::kGet; }
  bool is_conditional() const { return !conditions.empty(); }

  Verb verb = Verb::kGet;
  std::string key;
  std::string value;
  std::optional<int64_t> ttl_sec;
  std::optional<std::string> context;  // A valid token. Never together with a condition.
  HttpConditions conditions;           // Of a write. The tags are contexts.
};

struct KeyResult {
  std::optional<HttpProblem> problem;
  // A get has its values, a write none. Of the problems, 404 and 412 come with a context.
  KeyState state;
  // Of a write: the context is that of the key as this write left it.
  bool is_current = false;
  bool deleted = false;
};

struct KeyBatch {
  std::vector<KeyOperation> operations;
  bool atomic = false;
};

}  // namespace kindred

#endif  // KINDRED_REST_KEY_OPERATION_H_
