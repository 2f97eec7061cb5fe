#include "system/hidden_arguments.h"

#include <algorithm>
#include <string>
#include <string_view>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/str_replace.h"

namespace kindred {
namespace {

// The rules of a server's --user hold passwords.
bool TakesPassword(std::string_view flag) {
  const std::string name = absl::AsciiStrToLower(std::string(flag));
  return name.ends_with("pass") || name.ends_with("password") || name == "-a" ||
         name.ends_with("auth") || name == "--user";
}

}  // namespace

void HidePasswords(int argc, char** argv) {
  bool is_password = false;
  for (int i = 1; i < argc; ++i) {
    const std::string_view word = argv[i];
    const auto hide = [&](size_t begin, size_t end) {
      if (begin < end) std::fill(argv[i] + begin, argv[i] + end, '*');
    };
    if (word.starts_with("--") || (word == "-a" && !is_password)) {
      const std::string_view flag = word.substr(0, word.find_first_of("= "));
      is_password = TakesPassword(flag);
      if (is_password) hide(flag.size() + 1, word.size());
    } else if (is_password) {
      hide(0, word.size());
    } else if (const size_t scheme = word.find("://"), at = word.rfind('@');
               scheme != std::string_view::npos && at != std::string_view::npos) {
      hide(scheme + 3, at);
    }
  }
}

std::string HidePasswordsIn(std::string message, int argc, char** argv) {
  const std::vector<std::string> words(argv, argv + argc);
  HidePasswords(argc, argv);
  message += ' ';
  for (size_t i = 1; i < words.size(); ++i)
    absl::StrReplaceAll({{' ' + words[i] + ' ', ' ' + std::string(argv[i]) + ' '}}, &message);
  message.pop_back();
  return message;
}

}  // namespace kindred
