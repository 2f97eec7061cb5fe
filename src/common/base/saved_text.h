#ifndef KINDRED_BASE_SAVED_TEXT_H_
#define KINDRED_BASE_SAVED_TEXT_H_

// What editors and shells add to a text when they save it: a line end, and on Windows a byte order
// mark. A Kubernetes secret or a variable that was filled from such a file passes both on.

#include <algorithm>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace kindred {

inline constexpr std::string_view kByteOrderMark = "\xEF\xBB\xBF";  // of UTF-8

inline std::string_view WithoutByteOrderMark(std::string_view text) {
  return text.substr(text.starts_with(kByteOrderMark) ? kByteOrderMark.size() : 0);
}

inline std::string_view WithoutLineEnd(std::string_view text) {
  return text.substr(0, text.find_last_not_of("\r\n") + 1);
}

// Why the contents of a file cannot be read as lines; nothing if they can.
inline std::optional<std::string> WhyNoText(std::string_view text) {
  if (text.find('\0') == std::string_view::npos) return std::nullopt;
  return "it has zero bytes, as UTF-16 does: save it as UTF-8";
}

// The password itself, and then what remains of it for programs that strip its line end, its byte
// order mark, or both. No further form is empty.
inline std::vector<std::string_view> PasswordForms(std::string_view password) {
  const std::string_view unmarked = WithoutByteOrderMark(password);
  std::vector<std::string_view> forms = {password};
  if (WithoutLineEnd(unmarked).empty()) return forms;
  for (const std::string_view form :
       {WithoutLineEnd(password), unmarked, WithoutLineEnd(unmarked)}) {
    if (std::ranges::find(forms, form) == forms.end()) forms.push_back(form);
  }
  return forms;
}

}  // namespace kindred

#endif  // KINDRED_BASE_SAVED_TEXT_H_
