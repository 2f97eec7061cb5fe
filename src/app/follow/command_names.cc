#include "follow/command_names.h"

#include "absl/strings/ascii.h"

namespace kindred {
namespace {

std::string DescribedName(const redisReply& description) {
  return absl::AsciiStrToUpper(std::string(StringIn(ElementAt(description, 0))));
}

// A refusal is a reply without elements.
absl::StatusOr<RedisClient::Reply> AskForDescriptions(RedisClient& master,
                                                      const CommandWords& command) {
  auto reply = master.Ask(command);
  if (!reply.ok()) return reply;
  if (absl::Status error = ErrorFrom(master.name(), **reply); absl::IsUnavailable(error))
    return error;
  return reply;
}

}  // namespace

absl::Status SourceCommandNames::Load(RedisClient& master) {
  const auto all = AskForDescriptions(master, {"COMMAND"});
  if (!all.ok() || (*all)->elements == 0) return all.status();
  CommandWords names;
  names.reserve((*all)->elements);
  for (const redisReply* description : ElementsIn(**all))
    names.push_back(DescribedName(*description));
  return LookUp(master, names);
}

absl::Status SourceCommandNames::Resolve(std::string& name) {
  absl::AsciiStrToUpper(&name);
  if (originals_.empty()) return absl::OkStatus();
  if (!originals_.contains(name)) {
    auto master = connect_();
    if (!master.ok()) return master.status();
    if (absl::Status status = LookUp(*master, {name}); !status.ok()) return status;
  }
  name = originals_.at(name);
  return absl::OkStatus();
}

absl::Status SourceCommandNames::LookUp(RedisClient& master, const CommandWords& names) {
  CommandWords command = {"COMMAND", "INFO"};
  command.insert(command.end(), names.begin(), names.end());
  const auto descriptions = AskForDescriptions(master, command);
  if (!descriptions.ok()) return descriptions.status();
  for (size_t i = 0; i < names.size(); ++i) {
    // The master's own writes, such as the DEL of an expired key, keep their original names.
    const std::string original = DescribedName(ElementAt(**descriptions, i));
    originals_[names[i]] = original.empty() ? names[i] : original;
  }
  return absl::OkStatus();
}

}  // namespace kindred
