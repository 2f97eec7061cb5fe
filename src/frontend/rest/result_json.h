#ifndef KINDRED_REST_RESULT_JSON_H_
#define KINDRED_REST_RESULT_JSON_H_

// The responses of the REST API. Values are base64 and keys are percent-encoded, so that any bytes
// fit in JSON. Pure functions.

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "http/http_message.h"
#include "rest/key_operation.h"
#include "rest/operation_run.h"

namespace kindred {

HttpResponse ResponseOfOperation(const KeyOperation& operation, const KeyResult& result);
// Of a get, for a client that AcceptsBytes.
HttpResponse BytesResponse(const KeyOperation& operation, KeyResult result);
HttpResponse ResponseOfBatch(const KeyBatch& batch, const BatchOutcome& outcome);
// `cursor`: nothing after the last page.
HttpResponse ResponseOfPage(const std::vector<std::string>& keys,
                            const std::optional<std::string>& cursor);
// {"name": number}
HttpResponse NumberResponse(const char* name, int64_t number);
HttpResponse ProblemResponse(const HttpProblem& problem);

}  // namespace kindred

#endif  // KINDRED_REST_RESULT_JSON_H_
