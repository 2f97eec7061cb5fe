#include "import/left_behind.h"

#include <algorithm>
#include <map>
#include <set>
#include <string_view>

#include "absl/strings/str_split.h"
#include "base/quoted.h"
#include "fmt/format.h"

namespace kindred {
namespace {

using AclRules = std::vector<std::string>;

// As redis-cli reads it at its prompt.
std::string TypedWord(const std::string& word) {
  std::string quoted = Quoted(word);
  const bool is_plain = !word.empty() && quoted.size() == word.size() + 2 &&
                        word.find_first_of(" '") == std::string::npos;
  return is_plain ? word : quoted;
}

// Of the reply to ACL LIST.
std::map<std::string, AclRules> RulesByUser(const redisReply& lines) {
  std::map<std::string, AclRules> users;
  for (const redisReply* line : ElementsIn(lines)) {
    const AclRules words = absl::StrSplit(std::string(StringIn(*line)), ' ');
    if (words.size() > 2) users[words[1]].assign(words.begin() + 2, words.end());
  }
  return users;
}

// Without those that only restate what a new user has, which servers list in different ways.
std::set<std::string> EffectiveRules(const AclRules& rules) {
  std::set<std::string> effective(rules.begin(), rules.end());
  for (const char* usual : {"sanitize-payload", "resetchannels", "alldbs", "-@all"})
    effective.erase(usual);
  return effective;
}

void NameUsers(const redisReply& of_source, const redisReply& of_target,
               std::vector<std::string>* lines) {
  if (of_source.type == REDIS_REPLY_ERROR) {
    lines->emplace_back("users are not copied, and the source denies ACL LIST, which names them");
    return;
  }
  const auto present = RulesByUser(of_target);
  for (const auto& [name, rules] : RulesByUser(of_source)) {
    if (present.contains(name) && EffectiveRules(present.at(name)) == EffectiveRules(rules))
      continue;
    std::string& line = lines->emplace_back(
        fmt::format("the user {} is not copied; in the target, run: ACL SETUSER {} reset",
                    Quoted(name), TypedWord(name)));
    for (const std::string& rule : rules) line += " " + TypedWord(rule);
  }
}

}  // namespace

absl::StatusOr<std::vector<std::string>> NameWhatIsLeftBehind(RetryingClient& source,
                                                              RetryingClient& target) {
  const RetryingClient::Command questions[] = {{"ACL", "LIST"},
                                               {"CONFIG", "GET", "maxmemory"},
                                               {"CONFIG", "GET", "maxmemory-policy"},
                                               {"CONFIG", "GET", "notify-keyspace-events"}};
  const auto wanted = source.Run(0, questions, "");
  if (!wanted.ok()) return wanted.status();
  const auto present = target.Run(0, questions, "");
  if (!present.ok()) return present.status();
  std::vector<std::string> lines;
  NameUsers(*wanted->front(), *present->front(), &lines);
  if (wanted->back()->type == REDIS_REPLY_ERROR) {
    lines.emplace_back(
        "maxmemory-policy and notify-keyspace-events are not copied, and the source denies CONFIG "
        "GET, which tells them");
    return lines;
  }
  for (size_t i = 1; i < std::size(questions); ++i) {
    const std::string& name = questions[i].back();
    const std::string value(StringIn(FieldIn(*(*wanted)[i], name)));
    const std::string_view other = StringIn(FieldIn(*(*present)[i], name));
    // The letters of events come in any order.
    if (name.ends_with("events") ? std::ranges::is_permutation(value, other) : value == other)
      continue;
    lines.push_back(
        fmt::format("{} is not copied; at each node of the target, run: CONFIG SET {} {}", name,
                    name, TypedWord(value)));
  }
  return lines;
}

}  // namespace kindred
