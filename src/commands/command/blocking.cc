#include "command/blocking.h"

#include "absl/strings/str_split.h"
#include "base/number.h"
#include "fmt/format.h"

namespace kindred {

std::string BlockRequest::Encode() const {
  std::string text = fmt::format("BLOCKED {}", timeout_ms);
  for (const auto& [index, word] : words) text += fmt::format(" {} {}", index, word);
  return text;
}

std::optional<BlockRequest> BlockRequest::OfReply(std::string_view reply) {
  constexpr std::string_view kBegin = "-BLOCKED ", kEnd = "\r\n";
  if (!reply.starts_with(kBegin) || !reply.ends_with(kEnd)) return {};
  const std::string text(reply.substr(kBegin.size(), reply.size() - kBegin.size() - kEnd.size()));
  const std::vector<std::string> tokens = absl::StrSplit(text, ' ');
  const int64_t timeout_ms = ParseInt64(tokens.front()).value_or(-1);
  if (timeout_ms < 0 || tokens.size() % 2 == 0) return {};
  BlockRequest request{static_cast<uint64_t>(timeout_ms)};
  for (size_t i = 1; i < tokens.size(); i += 2) {
    const int64_t index = ParseInt64(tokens[i]).value_or(-1);
    if (index < 1) return {};
    request.words.emplace_back(index, tokens[i + 1]);
  }
  return request;
}

}  // namespace kindred
