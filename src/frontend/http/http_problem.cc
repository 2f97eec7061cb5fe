#include "http/http_problem.h"

#include "clients/session_errors.h"
#include "resp/errors.h"

namespace kindred {
namespace {

struct ErrorStatus {
  std::string_view begin;
  int status;
  std::string_view code;
};

constexpr ErrorStatus kErrorStatuses[] = {
    {"NOAUTH", 401, "unauthorized"},
    {"NOPERM", 403, "forbidden"},
    {"ERR unknown command", 403, "forbidden"},  // rename-command has taken it away
    {"WRONGTYPE", 409, "wrong_type"},
    {kNotInteger, 409, "not_an_integer"},
    {kOverflow, 409, "overflow"},
    {kStringTooLong, 413, "too_large"},
    {kTransactionTooLarge, 413, "too_large"},
    {kRepliesTooLarge, 413, "too_large"},
    {"BUSY", 503, "unavailable"},
    {"LOADING", 503, "unavailable"},
    {"MISCONF", 503, "unavailable"},
    {"NOQUORUM", 503, "unavailable"},
    {"NOREPLICAS", 503, "unavailable"},
    {"TRYAGAIN", 503, "unavailable"},
    {"OOM", 507, "out_of_memory"},
};

constexpr std::string_view kAbortedBecause = "EXECABORT Transaction discarded because of: ";

}  // namespace

HttpProblem ProblemOfReply(std::string_view error, const Failure& failure) {
  if (error.starts_with(kAbortedBecause)) error.remove_prefix(kAbortedBecause.size());
  if (failure.is_unknown()) return {504, "outcome_unknown", std::string(error)};
  if (failure.is_transient()) return {503, "unavailable", std::string(error)};
  for (const ErrorStatus& row : kErrorStatuses) {
    if (error.starts_with(row.begin)) return {row.status, row.code, std::string(error)};
  }
  return {.message = std::string(error)};
}

}  // namespace kindred
