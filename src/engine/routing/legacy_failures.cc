#include "routing/legacy_failures.h"

#include <algorithm>
#include <utility>

#include "base/number.h"

namespace kindred {

namespace {

constexpr std::string_view kLegacyLacksHistory = "history";
constexpr std::string_view kLegacyNeedsAllSites = "all sites";

constexpr std::pair<std::string_view, FailureReason> kLegacyRefusals[] = {
    {"-TRYAGAIN too many commands wait", FailureReason::kQueueFull},
    {"-TRYAGAIN the cluster is being changed", FailureReason::kTopologyChanging},
    {"-MISCONF the disk refuses", FailureReason::kDiskFailed},
    {"-MISCONF the disk is full", FailureReason::kDiskFull},
};

bool SkipPrefix(std::string_view* text, std::string_view prefix) {
  if (!text->starts_with(prefix)) return false;
  text->remove_prefix(prefix.size());
  return true;
}

// 0 if the first word is no number.
int TakeCount(std::string_view* text) {
  const std::string_view word = text->substr(0, text->find(' '));
  text->remove_prefix(word.size());
  return static_cast<int>(ParseInt64(word).value_or(0));
}

Failure OfLegacyReturn(std::string_view text) {
  if (text == kLegacyLacksHistory) return {FailureReason::kLacksHistory};
  if (text == kLegacyNeedsAllSites) return {FailureReason::kNeedsAllSites};
  return {.epoch = static_cast<uint64_t>(std::max<int64_t>(ParseInt64(text).value_or(0), 0))};
}

Failure OfLegacyError(std::string_view text, bool is_unknown) {
  if (SkipPrefix(&text, "-NOQUORUM")) {
    SkipPrefix(&text, " ");
    const int got = TakeCount(&text);
    const int need = SkipPrefix(&text, " of ") ? TakeCount(&text) : 0;
    if (text.ends_with("answered in time\r\n")) return Failure::ReadTimeout(got, need);
    return is_unknown ? Failure::WriteTimeout(got, need) : Failure::NoQuorum(got, need);
  }
  if (is_unknown) return {FailureReason::kBadAnswer};
  for (const auto& [prefix, reason] : kLegacyRefusals) {
    if (text.starts_with(prefix)) return {reason};
  }
  return {FailureReason::kRejected};
}

}  // namespace

Failure FailureOfLegacyAnswer(const Forwarded& answer) {
  if (answer.outcome == Outcome::kDone || answer.outcome == Outcome::kWants) return {};
  if (answer.outcome == Outcome::kNotHere) return OfLegacyReturn(answer.reply);
  return OfLegacyError(answer.reply, answer.outcome == Outcome::kUnknown);
}

ChangeFailure ChangeFailureOfLegacyText(std::string_view text) {
  constexpr std::string_view kTryAgain = "; try again";
  const bool is_transient = text.ends_with(kTryAgain);
  if (is_transient) text.remove_suffix(kTryAgain.size());
  const auto says = [text](std::string_view words) { return text.find(words) != text.npos; };
  return {
      std::string(text), is_transient,
      says("could not be reached") || says("did not answer in time") || says("may still change")};
}

}  // namespace kindred
