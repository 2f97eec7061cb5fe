#ifndef KINDRED_HTTP_PERCENT_ENCODING_H_
#define KINDRED_HTTP_PERCENT_ENCODING_H_

// Any bytes as a component of a URL (RFC 3986 section 2.1). Pure functions.

#include <optional>
#include <string>
#include <string_view>

#include "http/http_message.h"

namespace kindred {

// Leaves letters, digits and "-._~:" as they are. The result fits in a path and in a query.
std::string PercentEncode(std::string_view bytes);

// Nothing if a % is not followed by two hexadecimal digits.
std::optional<std::string> PercentDecode(std::string_view text);

// "a=1&b=x+y", where + is a space. Nothing if it is malformed, or has a name twice.
std::optional<HttpFields> ParseQuery(std::string_view query);

}  // namespace kindred

#endif  // KINDRED_HTTP_PERCENT_ENCODING_H_
