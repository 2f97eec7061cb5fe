#ifndef KINDRED_BASE_LINE_END_H_
#define KINDRED_BASE_LINE_END_H_

// Editors and `echo` save a password with a line end, which a Kubernetes secret passes on.

#include <string_view>

namespace kindred {

inline std::string_view WithoutLineEnd(std::string_view text) {
  return text.substr(0, text.find_last_not_of("\r\n") + 1);
}

}  // namespace kindred

#endif  // KINDRED_BASE_LINE_END_H_
