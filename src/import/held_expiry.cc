#include "import/held_expiry.h"

#include <algorithm>
#include <optional>

#include "base/number.h"
#include "command/handler_tools.h"
#include "import/scan.h"

namespace kindred {
namespace {

// Their sum is below 2^46, the last time at which a field can expire.
constexpr int64_t kHeldBelowMs = int64_t{1} << 42;
constexpr int64_t kHeldByMs = 35'000'000'000'000;

// Nothing: the reply is no held time.
std::optional<std::string> ReleasedTime(const redisReply& time) {
  if (time.integer < kHeldByMs || time.integer >= kHeldByMs + kHeldBelowMs) return std::nullopt;
  return std::to_string(time.integer - kHeldByMs);
}

// Where the options begin among which PXAT may be.
size_t ExpiryOptionsAt(std::span<const std::string_view> words) {
  if (SameWord(words[0], "set")) return 3;
  if (SameWord(words[0], "hsetex")) return 2;
  if (!SameWord(words[0], "msetex")) return words.size();
  return 2 + 2 * std::min<uint64_t>(ParseInt64(words[1]).value_or(0), words.size());
}

bool HoldWord(std::string_view& word, int64_t unit_ms, std::string* text) {
  const std::optional<int64_t> time = ParseInt64(word);
  if (!time.has_value() || *time >= kHeldBelowMs / unit_ms) return false;
  word = *text = std::to_string(std::max<int64_t>(*time, 0) + kHeldByMs / unit_ms);
  return true;
}

absl::Status ReleaseFields(ImportTarget& target, std::string_view key) {
  return ScanTargetFields(target, key, [&](const std::vector<std::string_view>& fields) {
    const std::string count = std::to_string(fields.size());
    std::vector<std::string_view> words = {"HPEXPIRETIME", key, "FIELDS", count};
    words.insert(words.end(), fields.begin(), fields.end());
    const auto times = target.Ask(words);
    absl::Status status = times.status();
    for (size_t i = 0; status.ok() && i < std::min(fields.size(), (*times)->elements); ++i) {
      if (const auto time = ReleasedTime(*(*times)->element[i]))
        status = target.Send({"HPEXPIREAT", key, *time, "FIELDS", "1", fields[i]});
    }
    return status;
  });
}

auto AskOfEachKey(ImportTarget& target, std::string_view command, ImportTarget::Words keys) {
  std::vector<std::vector<std::string_view>> commands(keys.size());
  for (size_t i = 0; i < keys.size(); ++i) commands[i] = {command, keys[i]};
  return target.AskAll(commands);
}

}  // namespace

uint64_t HeldExpiry(uint64_t expires_ms) {
  return expires_ms < uint64_t{kHeldBelowMs} ? expires_ms + kHeldByMs : expires_ms;
}

bool HoldExpiryIn(std::span<std::string_view> words, std::string* text) {
  if (words.size() < 3) return false;
  if (SameWord(words[0], "expireat")) return HoldWord(words[2], 1000, text);
  if (SameWord(words[0], "pexpireat")) return HoldWord(words[2], 1, text);
  if (SameWord(words[0], "hpexpireat")) return HoldWord(words[2], 1, text);
  for (size_t i = ExpiryOptionsAt(words); i + 1 < words.size(); ++i) {
    if (SameWord(words[i], "pxat")) return HoldWord(words[i + 1], 1, text);
    if (SameWord(words[i], "exat")) return HoldWord(words[i + 1], 1000, text);
    if (SameWord(words[i], "fields")) break;
  }
  return false;
}

absl::Status ReleaseExpiry(ImportTarget& target, ImportTarget::Words keys, bool has_fields) {
  const auto times = AskOfEachKey(target, "PEXPIRETIME", keys);
  absl::Status status = times.status();
  for (size_t i = 0; i < keys.size() && status.ok(); ++i) {
    if (const auto time = ReleasedTime(*(*times)[i]))
      status = target.Send({"PEXPIREAT", keys[i], *time});
  }
  if (!status.ok() || !has_fields) return status;
  const auto types = AskOfEachKey(target, "TYPE", keys);
  status = types.status();
  for (size_t i = 0; i < keys.size() && status.ok(); ++i) {
    const redisReply& type = *(*types)[i];
    if (std::string_view(type.str, type.len) == "hash") status = ReleaseFields(target, keys[i]);
  }
  return status;
}

}  // namespace kindred
