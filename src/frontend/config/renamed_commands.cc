#include "config/renamed_commands.h"

#include "absl/strings/ascii.h"
#include "base/check.h"
#include "fmt/format.h"

namespace kindred {
namespace {

std::string LowerName(std::string_view text) {
  return absl::AsciiStrToLower(absl::string_view(text.data(), text.size()));
}

}  // namespace

RenamedCommands::RenamedCommands(const std::vector<RenamedCommand>& renamed,
                                 const CommandTable& commands)
    : commands_(&commands) {
  for (const RenamedCommand& each : renamed) CHECK(!Add(each));
}

std::optional<std::string> RenamedCommands::WhyNot(const std::vector<RenamedCommand>& renamed,
                                                   const CommandTable& commands) {
  RenamedCommands all(commands);
  for (const RenamedCommand& each : renamed) {
    // The new name may serve as a password.
    if (auto why = all.Add(each)) return fmt::format("rename-command {}: {}", each.name, *why);
  }
  return std::nullopt;
}

std::optional<std::string> RenamedCommands::Add(const RenamedCommand& renamed) {
  const auto own_name = OwnNameOf(renamed.name);
  const CommandRow* row = own_name ? commands_->Find(*own_name) : nullptr;
  if (row == nullptr) return "No such command in rename-command";
  names_[LowerName(renamed.name)] = "";
  if (renamed.renamed.empty()) return std::nullopt;
  const auto taken = OwnNameOf(renamed.renamed);
  if (taken && commands_->Find(*taken) != nullptr) return "Target command name already exists";
  names_[LowerName(renamed.renamed)] = row->name;
  return std::nullopt;
}

std::optional<std::string_view> RenamedCommands::OwnNameOf(std::string_view typed) const {
  const auto found = names_.find(LowerName(typed));
  if (found == names_.end()) return typed;
  if (found->second.empty()) return std::nullopt;
  return found->second;
}

}  // namespace kindred
