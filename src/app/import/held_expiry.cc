#include "import/held_expiry.h"

#include <algorithm>
#include <optional>

#include "base/number.h"
#include "command/handler_tools.h"
#include "fmt/format.h"
#include "import/scan.h"
#include "rdb/object_parser.h"
#include "rdb/object_payloads.h"
#include "rdb/payload.h"
#include "tree/tree_stop.h"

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

bool HoldFieldTime(std::string_view& word, std::string* text) {
  if (ParseInt64(word).value_or(0) <= kLastFieldExpiryMs) return HoldWord(word, 1, text);
  word = *text = std::to_string(kLastFieldExpiryMs);
  return true;
}

// Valkey also names the fields for which GT or LT has failed, so the condition must stay. It has to
// compare true times, because a held time has overtaken those that are too late to be held.
bool HoldHpexpireat(std::vector<std::string_view>& words, std::string* text) {
  static const std::string script = fmt::format(R"lua(
local function real(time) return time >= {0} and time < {0} + {1} and time - {0} or time end
local new, greater = real(tonumber(ARGV[1])), ARGV[2]:lower() == 'gt'
for i = 5, #ARGV do
  local old = real(redis.call('hpexpiretime', KEYS[1], 'fields', 1, ARGV[i])[1])
  if greater == (old >= 0 and new > old) then
    redis.call('hpexpireat', KEYS[1], ARGV[1], 'fields', 1, ARGV[i])
  end
end)lua",
                                                kHeldByMs, kHeldBelowMs);
  const bool is_held = HoldFieldTime(words[2], text);
  if (words.size() < 4 || !(SameWord(words[3], "gt") || SameWord(words[3], "lt"))) return is_held;
  words[0] = "EVAL";
  words.insert(words.begin() + 1, {script, "1"});
  return true;
}

absl::Status ReleaseFields(RetryingClient& target, std::string_view key) {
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

auto AskOfEachKey(RetryingClient& target, std::string_view command, RetryingClient::Words keys) {
  std::vector<std::vector<std::string_view>> commands(keys.size());
  for (size_t i = 0; i < keys.size(); ++i) commands[i] = {command, keys[i]};
  return target.AskAll(commands);
}

}  // namespace

uint64_t HeldExpiry(uint64_t expires_ms) {
  return expires_ms < uint64_t{kHeldBelowMs} ? expires_ms + kHeldByMs : expires_ms;
}

bool HoldExpiryIn(std::vector<std::string_view>& words, std::string* text) {
  if (words.size() < 3) return false;
  if (SameWord(words[0], "expireat")) return HoldWord(words[2], 1000, text);
  if (SameWord(words[0], "pexpireat")) return HoldWord(words[2], 1, text);
  if (SameWord(words[0], "hpexpireat")) return HoldHpexpireat(words, text);
  for (size_t i = ExpiryOptionsAt(words); i + 1 < words.size(); ++i) {
    if (SameWord(words[i], "pxat") && SameWord(words[0], "hsetex"))
      return HoldFieldTime(words[i + 1], text);
    if (SameWord(words[i], "pxat")) return HoldWord(words[i + 1], 1, text);
    if (SameWord(words[i], "exat")) return HoldWord(words[i + 1], 1000, text);
    if (SameWord(words[i], "fields")) break;
  }
  return false;
}

void HoldExpiryInPayload(std::string& payload) {
  if (payload.empty()) return;
  const auto type = static_cast<RdbType>(payload.front());
  if (type < RdbType::kValkeyHash || type > RdbType::kHashListpackWithExpiry) return;
  try {
    StringSource source(WithoutPayloadFooter(payload));
    RdbReader in(source);
    in.Byte();
    RdbObject hash = ParseObject(type, PayloadVersion(payload), in);
    for (DumpedField& field : hash.fields) {
      if (field.expires_ms != kNever) field.expires_ms = HeldExpiry(field.expires_ms);
    }
    payload = ExpiringHashPayload(hash.fields);
  } catch (const CommandError&) {
    return;  // The target rejects it, and says why.
  }
}

absl::Status ReleaseExpiry(RetryingClient& target, RetryingClient::Words keys, bool has_fields) {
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
