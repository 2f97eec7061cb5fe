#ifndef KINDRED_URL_PERCENT_ENCODING_H_
#define KINDRED_URL_PERCENT_ENCODING_H_

// Any bytes as a component of a URL (RFC 3986 section 2.1). Pure functions over Boost.URL's.

#include <optional>
#include <string>
#include <string_view>

namespace kindred {

// Leaves letters, digits and the characters of `kept` as they are.
std::string PercentEncode(std::string_view bytes, const char* kept, bool lower_case = false);

// Nothing if a % is not followed by two hexadecimal digits.
std::optional<std::string> PercentDecode(std::string_view text);

}  // namespace kindred

#endif  // KINDRED_URL_PERCENT_ENCODING_H_
