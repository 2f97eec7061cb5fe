#include "acl/acl_check.h"

#include <algorithm>

#include "acl/secrets.h"
#include "base/glob.h"
#include "base/number.h"
#include "command/handler_tools.h"
#include "fmt/format.h"
#include "sort/sort_options.h"

namespace kindred {
namespace {

bool MayRun(const AclSelector& selector, const CommandRow& row, Args args) {
  // AUTH, HELLO, QUIT and RESET are everybody's.
  if (selector.all_commands || (row.flags & kFlagNoAuth) != 0) return true;
  if (selector.commands.contains(&row)) return true;
  const auto words = selector.first_arguments.find(&row);
  if (words == selector.first_arguments.end() || args.size() < 2) return false;
  return std::any_of(words->second.begin(), words->second.end(),
                     [args](const std::string& word) { return SameWord(args[1], word); });
}

uint8_t PermissionsFor(uint32_t key_use) {
  uint8_t permissions = 0;
  if ((key_use & kKeyAccess) != 0) permissions |= kMayRead;
  if ((key_use & (kKeyInsert | kKeyDelete | kKeyUpdate)) != 0) permissions |= kMayWrite;
  return permissions;
}

// In a star that is neither escaped nor, as far as one can tell, within brackets.
bool EndsInWildcard(std::string_view pattern) {
  if (!pattern.ends_with('*') || pattern.ends_with("\\*")) return false;
  const size_t bracket = pattern.find_last_of("[]");
  if (bracket == std::string_view::npos) return true;
  const std::string_view before = pattern.substr(0, bracket);
  return pattern[bracket] == ']' && !before.ends_with('\\') && !before.ends_with('-');
}

bool MayUseKey(const AclSelector& selector, std::string_view key, uint8_t permissions) {
  return std::any_of(selector.keys.begin(), selector.keys.end(), [&](const AclKeyPattern& known) {
    return (known.permissions & permissions) == permissions && GlobMatch(known.pattern, key);
  });
}

bool MayUseChannel(const AclSelector& selector, std::string_view name, bool is_pattern) {
  return selector.all_channels || std::any_of(selector.channels.begin(), selector.channels.end(),
                                              [&](const std::string& known) {
                                                return is_pattern ? known == name
                                                                  : GlobMatch(known, name);
                                              });
}

AclVerdict CheckChannels(const AclSelector& selector, const CommandRow& row, Args args) {
  if (selector.all_channels || (row.channel_use & kChannelAsked) == 0) return {};
  const KeyRange channels = ChannelsOf(row, args);
  const bool is_pattern = (row.channel_use & kChannelPattern) != 0;
  for (size_t i = 0; i < channels.count; ++i) {
    const size_t argument = channels.At(i);
    if (!MayUseChannel(selector, args[argument], is_pattern)) {
      return {AclDenied::kChannel, argument};
    }
  }
  return {};
}

bool NamesDatabase(const CommandRow& row, Args args, size_t i) {
  if (row.name == "copy") return i > 3 && SameWord(args[i - 1], "db");
  return row.name == "select" || row.name == "swapdb" || (row.name == "move" && i == 2);
}

// SYNC stands for snapshots, too.
bool UsesAllDatabases(const CommandRow& row) {
  return row.name == "flushall" || row.name == "sync" || row.name == "kindred|feed";
}

bool UsesSelectedDatabase(const CommandRow& row, Args args) {
  constexpr uint32_t kOnData = kAclKeyspace | kAclRead | kAclWrite | kAclSearch;
  if (row.name == "select" || row.name == "swapdb") return false;
  if (row.name == "debug") return args.size() > 1 && SameWord(args[1], "object");
  return row.keys.first != 0 || (AclCategoriesOf(row) & kOnData) != 0 ||
         row.name.ends_with("keysinslot");
}

AclVerdict CheckDatabases(const AclSelector& selector, const CommandRow& row, Args args,
                          uint8_t db) {
  if (!selector.databases.has_value()) return {};
  // The command itself refuses a number that is no database's.
  const auto lacks = [&allowed = *selector.databases](int64_t number) {
    return number >= 0 && number < static_cast<int64_t>(kDatabases) &&
           !allowed.contains(static_cast<int32_t>(number));
  };
  for (size_t i = 1; i < args.size(); ++i) {
    if (NamesDatabase(row, args, i) && lacks(ParseInt64(args[i]).value_or(-1)))
      return {AclDenied::kDatabase, i};
  }
  for (uint8_t each = 0; each < kDatabases && UsesAllDatabases(row); ++each) {
    if (lacks(each)) return {AclDenied::kDatabase, 0};
  }
  if (lacks(db) && UsesSelectedDatabase(row, args)) return {AclDenied::kDatabase, 0};
  return {};
}

AclVerdict CheckSelector(const AclSelector& selector, const CommandRow& row, Args args,
                         uint8_t db) {
  const AclVerdict of_databases = CheckDatabases(selector, row, args, db);
  if (of_databases.denied != AclDenied::kNothing) return of_databases;
  if (!MayRun(selector, row, args)) return {AclDenied::kCommand, 0};
  if (row.channel_use != 0) return CheckChannels(selector, row, args);  // It has no keys.
  if (selector.all_keys) return {};
  const KeyRange keys = KeysOf(row, args);
  if (keys.count == 0) return {};
  for (size_t i = 0; i < keys.count; ++i) {
    const uint8_t permissions = PermissionsFor(KeyUseOf(row, args, i));
    if (!MayUseKey(selector, args[keys.At(i)], permissions)) return {AclDenied::kKey, keys.At(i)};
  }
  return {};
}

// The `argument` of a kCommand verdict, where only an option of SORT is denied.
constexpr size_t kDeniedSortBy = 1, kDeniedSortGet = 2;

bool MayReadAllKeys(const AclSelector& selector) {
  return selector.all_keys || std::ranges::any_of(selector.keys, [](const AclKeyPattern& known) {
           return (known.permissions & kMayRead) != 0 && known.pattern == "*";
         });
}

// Which keys BY and GET read depends on the data. So, as in Redis, they need a selector that allows
// the command and may read all keys.
AclVerdict CheckSortPatterns(const AclUser& user, const CommandRow& row, Args args, uint8_t db) {
  if (row.name != "sort" && row.name != "sort_ro") return {};
  for (const AclSelector& selector : user.selectors) {
    if (MayReadAllKeys(selector) &&
        CheckSelector(selector, row, args, db).denied == AclDenied::kNothing)
      return {};
  }
  const SortOptions options = SortOptions::Parse(args, /*may_store=*/true);
  if (options.by.has_value()) return {AclDenied::kCommand, kDeniedSortBy};
  return options.gets.empty() ? AclVerdict() : AclVerdict{AclDenied::kCommand, kDeniedSortGet};
}

std::string DeniedSortText(const AclVerdict& verdict) {
  return fmt::format("{} option of SORT denied due to insufficient ACL permissions.",
                     verdict.argument == kDeniedSortBy ? "BY" : "GET");
}

}  // namespace

AclVerdict CheckAcl(const AclUser& user, const CommandRow& row, Args args, uint8_t db) {
  AclVerdict worst;
  for (const AclSelector& selector : user.selectors) {
    const AclVerdict verdict = CheckSelector(selector, row, args, db);
    if (verdict.denied == AclDenied::kNothing) return CheckSortPatterns(user, row, args, db);
    if (verdict.denied > worst.denied ||
        (verdict.denied == worst.denied && verdict.argument > worst.argument)) {
      worst = verdict;
    }
  }
  return worst;
}

bool MayUseChannel(const AclUser& user, std::string_view name, bool is_pattern) {
  return std::any_of(
      user.selectors.begin(), user.selectors.end(),
      [&](const AclSelector& selector) { return MayUseChannel(selector, name, is_pattern); });
}

bool MayUsePrefix(const AclUser& user, const CommandRow& row, Args args, uint8_t db,
                  std::string_view prefix, uint8_t permissions) {
  const auto covers = [&](const AclKeyPattern& known) {
    return (known.permissions & permissions) == permissions && EndsInWildcard(known.pattern) &&
           (known.pattern == "*" || GlobMatch(known.pattern, prefix));
  };
  return std::ranges::any_of(user.selectors, [&](const AclSelector& selector) {
    return MayRun(selector, row, args) &&
           CheckDatabases(selector, row, args, db).denied == AclDenied::kNothing &&
           (selector.all_keys || std::ranges::any_of(selector.keys, covers));
  });
}

bool MayDoAnything(const AclUser& user) {
  return std::any_of(user.selectors.begin(), user.selectors.end(), [](const AclSelector& s) {
    return s.all_commands && s.all_keys && s.all_channels && !s.databases.has_value();
  });
}

bool HasPassword(const AclUser& user, std::string_view password) {
  if (user.nopass) return true;
  const std::string digest = PasswordDigest(password);
  bool found = false;
  // All of them, so that the time does not tell which it was.
  for (const std::string& known : user.passwords) found |= SameDigest(known, digest);
  return found;
}

std::string DeniedText(const AclVerdict& verdict, const AclUser& user, const CommandRow& row) {
  if (verdict.denied == AclDenied::kKey) return "NOPERM No permissions to access a key";
  if (verdict.denied == AclDenied::kChannel) return "NOPERM No permissions to access a channel";
  if (verdict.denied == AclDenied::kDatabase) return "NOPERM No permissions to access database";
  if (verdict.argument != 0) return "ERR " + DeniedSortText(verdict);
  return fmt::format("NOPERM User {} has no permissions to run the '{}' command", user.name,
                     row.name);
}

std::string DeniedAtExecText(const std::optional<AclVerdict>& verdict) {
  std::string_view reason = "no permission";
  if (verdict && verdict->denied != AclDenied::kDatabase) {
    reason = verdict->denied == AclDenied::kKey ? "no permission to touch the specified keys"
             : verdict->denied == AclDenied::kChannel
                 ? "no permission to access one of the channels used as arguments"
                 : "no permission to execute the command or subcommand";
  }
  return fmt::format(
      "NOPERM ACLs rules changed between the moment the transaction was accumulated and the EXEC "
      "call. This command is no longer allowed for the following reason: {}",
      reason);
}

AclLogEntry LogEntryOf(const AclVerdict& verdict, const AclUser& user, const CommandRow& row,
                       Args args) {
  AclLogEntry entry;
  entry.reason = verdict.denied == AclDenied::kKey        ? AclReason::kKey
                 : verdict.denied == AclDenied::kChannel  ? AclReason::kChannel
                 : verdict.denied == AclDenied::kDatabase ? AclReason::kDatabase
                                                          : AclReason::kCommand;
  const bool is_of_command = verdict.denied == AclDenied::kCommand || verdict.argument == 0;
  entry.object = is_of_command ? row.name : args[verdict.argument];
  entry.user = user.name;
  return entry;
}

std::string DryRunText(const AclVerdict& verdict, const AclUser& user, const CommandRow& row,
                       Args args) {
  if (verdict.denied == AclDenied::kCommand) {
    if (verdict.argument != 0) return DeniedSortText(verdict);
    return fmt::format("User {} has no permissions to run the '{}' command", user.name, row.name);
  }
  if (verdict.denied == AclDenied::kDatabase) {
    return fmt::format("User {} has no permissions to access database {}", user.name,
                       args[verdict.argument]);
  }
  return fmt::format("User {} has no permissions to access the '{}' {}", user.name,
                     args[verdict.argument], verdict.denied == AclDenied::kKey ? "key" : "channel");
}

}  // namespace kindred
