#ifndef KINDRED_HTTP_HTTP_PROBLEM_H_
#define KINDRED_HTTP_HTTP_PROBLEM_H_

// Why a request, or one operation of it, has failed; and which status a command's error gets.
// Plain values and pure functions.

#include <string>
#include <string_view>

#include "base/failure.h"

namespace kindred {

struct HttpProblem {
  int status = 400;
  std::string_view code = "bad_request";  // A literal. Programs may rely on it.
  std::string message = {};               // For people.
};

// Stands for a reply that was dropped at kHttpReplyBytesMax.
inline constexpr std::string_view kRepliesTooLarge =
    "ERR the values of this request together are too large; ask for fewer at a time";

// 504 only if a write may still take effect. After any other status nothing was done.
HttpProblem ProblemOfReply(std::string_view error, const Failure& failure = {});

}  // namespace kindred

#endif  // KINDRED_HTTP_HTTP_PROBLEM_H_
