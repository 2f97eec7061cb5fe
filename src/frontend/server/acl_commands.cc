// ACL: users and their rules; ACL LOG is in acl_log_commands.cc.
#include <algorithm>
#include <memory>
#include <set>
#include <utility>

#include "absl/status/status.h"
#include "acl/acl_check.h"
#include "acl/acl_describe.h"
#include "acl/acl_rules.h"
#include "acl/secrets.h"
#include "base/hex.h"
#include "clients/session_errors.h"
#include "command/acl_categories.h"
#include "command/handler_tools.h"
#include "resp/errors.h"
#include "server/command_families.h"
#include "server/help.h"
#include "session/server.h"
#include "session/session.h"
#include "stats/command_log.h"

namespace kindred {
namespace {

constexpr int64_t kPasswordBits = 256;
constexpr int64_t kPasswordBitsMax = 4096;

Acl& AclOf(Session& session) { return session.server().acl(); }

// --- users

void SetUser(Session& session, Args args, ReplyWriter& reply, uint64_t) {
  if (HasSpaces(args[2])) {
    reply.Error(kAclUserNameHasSpaces);
    return;
  }
  const auto edit = [&commands = AclOf(session).commands(), name = std::string(args[2]),
                     all_channels = session.server().acl_sources().all_channels(),
                     rules = std::make_shared<OwnedArgs>(args.subspan(3))](AclUsers* users) {
    const std::shared_ptr<const AclUser> known = users->Find(name);
    AclUser user = known == nullptr ? AclUser(name, all_channels) : *known;
    std::optional<std::string> error = ApplyAclRules(commands, rules->args(), &user, all_channels);
    if (!error) users->Put(std::move(user));
    return error;
  };
  session.ChangeRoster(AclOf(session).ChangeOf(edit));
}

void DelUser(Session& session, Args args, ReplyWriter& reply, uint64_t) {
  const auto names = std::make_shared<std::set<std::string>>(args.begin() + 2, args.end());
  if (std::find(args.begin() + 2, args.end(), kDefaultUser) != args.end()) {
    reply.Error(kAclDefaultUserStays);
    return;
  }
  const auto deleted = std::make_shared<int64_t>(0);
  ExpectedRepeats& repeats = session.server().shared().roster().deleted_users();
  const bool may_repeat = session.face() == Face::kCluster;
  const auto edit = [names, deleted, may_repeat,
                     &repeats](AclUsers* users) -> std::optional<std::string> {
    *deleted = 0;
    for (const std::string& name : *names) {
      if (users->Remove(name) || (may_repeat && repeats.Has(name))) ++*deleted;
    }
    return std::nullopt;
  };
  const auto answer = [deleted](ReplyWriter& later) { later.Integer(*deleted); };
  RosterChange change = AclOf(session).ChangeOf(edit, answer);
  change.on_done = [names, &repeats](std::string*) {
    for (const std::string& name : *names) repeats.Remove(name);
  };
  session.ChangeRoster(std::move(change));
}

// Redis has no field for databases, so only a selector that limits them shows it.
size_t FieldsOf(const AclSelector& selector) { return selector.databases.has_value() ? 4 : 3; }

void WriteSelector(const AclSelector& selector, ReplyWriter& reply) {
  reply.Bulk("commands");
  reply.Bulk(DescribeCommands(selector));
  reply.Bulk("keys");
  reply.Bulk(DescribeKeys(selector));
  reply.Bulk("channels");
  reply.Bulk(DescribeChannels(selector));
  if (!selector.databases.has_value()) return;
  reply.Bulk("databases");
  reply.Bulk(DescribeDatabases(selector));
}

void GetUser(Session& session, Args args, ReplyWriter& reply, uint64_t) {
  const std::shared_ptr<const AclUser> user = AclOf(session).Now().users->Find(args[2]);
  if (user == nullptr) {
    reply.Nil();
    return;
  }
  const std::vector<std::string_view> flags = FlagsOf(*user);
  reply.Map(3 + FieldsOf(user->root()));
  reply.Bulk("flags");
  reply.Set(flags.size());
  for (std::string_view flag : flags) reply.Bulk(flag);
  reply.Bulk("passwords");
  reply.Array(user->passwords.size());
  for (const std::string& password : user->passwords) reply.Bulk(password);
  WriteSelector(user->root(), reply);
  reply.Bulk("selectors");
  reply.Array(user->selectors.size() - 1);
  for (size_t i = 1; i < user->selectors.size(); ++i) {
    reply.Map(FieldsOf(user->selectors[i]));
    WriteSelector(user->selectors[i], reply);
  }
}

void AclList(Session& session, Args, ReplyWriter& reply, uint64_t) {
  const Acl::Snapshot now = AclOf(session).Now();
  reply.Array(now.users->all().size());
  for (const auto& entry : now.users->all()) {
    reply.Bulk(fmt::format("user {} {}", entry->user.name, DescribeUser(entry->user)));
  }
}

void Users(Session& session, Args, ReplyWriter& reply, uint64_t) {
  const Acl::Snapshot now = AclOf(session).Now();
  reply.Array(now.users->all().size());
  for (const auto& entry : now.users->all()) reply.Bulk(entry->user.name);
}

void WhoAmI(Session& session, Args, ReplyWriter& reply, uint64_t) {
  reply.Bulk(session.user().user().name);
}

// --- categories and passwords

void Cat(Session& session, Args args, ReplyWriter& reply, uint64_t) {
  if (args.size() == 2) {
    reply.Array(AclCategoryNames().size());
    for (const AclCategoryName& category : AclCategoryNames()) {
      reply.Bulk(category.name.substr(1));
    }
    return;
  }
  const std::optional<uint32_t> category = AclCategoryByName(args[2]);
  if (args.size() > 3) {
    reply.Error(UnknownAclSubcommand(args[1]));
  } else if (!category) {
    reply.Error(UnknownAclCategory(args[2]));
  } else {
    std::vector<std::string_view> names;
    for (const CommandRow* row : AclOf(session).commands().rows()) {
      if ((AclCategoriesOf(*row) & *category) != 0) names.push_back(row->name);
    }
    reply.Array(names.size());
    for (std::string_view name : names) reply.Bulk(name);
  }
}

void GenPass(Session&, Args args, ReplyWriter& reply, uint64_t) {
  int64_t bits = kPasswordBits;
  if (args.size() > 3) {
    reply.Error(UnknownAclSubcommand(args[1]));
    return;
  }
  if (args.size() == 3 && !ExpectInteger(args[2], &bits, reply)) return;
  if (bits <= 0 || bits > kPasswordBitsMax) {
    reply.Error(kAclGenPassBits);
    return;
  }
  const size_t digits = static_cast<size_t>((bits + 3) / 4);
  reply.Bulk(HexEncode(SecretRandomBytes((digits + 1) / 2)).substr(0, digits));
}

// --- the file

void AclSave(Session& session, Args, ReplyWriter& reply, uint64_t) {
  const absl::Status saved = session.server().acl_sources().Save();
  if (saved.ok()) {
    reply.Simple("OK");
  } else {
    reply.Error(AclSaveFailed(std::string(saved.message())));
  }
}

void AclLoad(Session& session, Args, ReplyWriter& reply, uint64_t) {
  absl::StatusOr<RosterChange> change = session.server().acl_sources().Load();
  if (!change.ok()) return reply.Error("ERR " + std::string(change.status().message()));
  session.ChangeRoster(*std::move(change));
}

// --- trying

// The row of the command that begins with args[0], as it would be found if it were run.
const CommandRow* FindCommand(const CommandTable& commands, Args args) {
  const CommandRow* row = commands.Find(args[0]);
  if (row == nullptr || args.size() < 2 || commands.SubcommandsOf(*row).empty()) return row;
  return commands.FindSubcommand(row->name, args[1]);
}

void DryRun(Session& session, Args args, ReplyWriter& reply, uint64_t) {
  const std::shared_ptr<const AclUser> user = AclOf(session).Now().users->Find(args[2]);
  const Args command = args.subspan(3);
  if (user == nullptr) {
    reply.Error(AclUserNotFound(args[2]));
    return;
  }
  const CommandRow* row = FindCommand(AclOf(session).commands(), command);
  if (row == nullptr) {
    reply.Error(AclCommandNotFound(command[0]));
    return;
  }
  if (!row->ArityFits(command.size())) {
    reply.Error(WrongArity(row->name));
    return;
  }
  const AclVerdict verdict = CheckAcl(*user, *row, command, session.db());
  if (verdict.denied == AclDenied::kNothing) {
    reply.Simple("OK");
  } else {
    reply.Bulk(DryRunText(verdict, *user, *row, command));
  }
}

constexpr std::string_view kAclHelp[] = {
    "CAT [<category>]",
    "    Names all command categories, or the members of one.",
    "DELUSER <username> [<username> ...]",
    "    Removes users. Clients that are logged in as them are disconnected.",
    "DRYRUN <username> <command> [<arg> ...]",
    "    Checks whether a user's permissions allow a command.",
    "GETUSER <username>",
    "    Shows one user's flags, password hashes and permissions.",
    "GENPASS [<bits>]",
    "    Makes a random secret in hexadecimal, of 256 bits by default.",
    "LIST",
    "    Shows each user as a line for the aclfile.",
    "LOAD",
    "    Replaces all users with those in the aclfile.",
    "LOG [<count> | RESET]",
    "    Shows or clears the record of denied commands and failed logins.",
    "SAVE",
    "    Writes all users to the aclfile.",
    "SETUSER <username> <attribute> [<attribute> ...]",
    "    Applies rules to a user, who is added if necessary.",
    "USERS",
    "    Names every user.",
    "WHOAMI",
    "    Tells as which user the caller is logged in.",
};

void AclHelp(Session&, Args args, ReplyWriter& reply, uint64_t) {
  WriteHelp(args[0], kAclHelp, reply);
}

constexpr uint32_t kAclAnyTime = kFlagNoScript | kFlagLoading | kFlagStale;
// A word that is no rule may be a part of a password.
AuditedCall AuditSetUser(const CommandTable& commands, Args words) {
  const auto is_password = [](std::string_view word) { return word.find_first_of("><#!") == 0; };
  AuditedCall call;
  call.Show(is_password(words[0]) ? kRedacted : words[0]);
  for (const std::string& rule : MergeSelectors(words.subspan(1)).rules) {
    AclUser user("", /*all_channels=*/false);
    const bool is_shown = !is_password(rule) && !ApplyAclRule(commands, rule, &user).has_value();
    call.Show(is_shown ? std::string_view(rule) : kRedacted);
  }
  return call;
}

AuditedCall AuditDryRun(const CommandTable& commands, Args words) {
  return AuditAsRead(commands, words.first(2));
}

constexpr uint32_t kAdmin = kFlagAdmin | kAclAnyTime;

constexpr SessionCommand kAclCommands[] = {
    {.row = {.name = "acl",
             .arity = -2,
             .summary = "Groups the subcommands that manage users and permissions.",
             .since = "6.0.0",
             .group = "server",
             .complexity = "See each subcommand"},
     .has_subcommands = true},
    {.row = {.name = "acl|cat",
             .arity = -2,
             .flags = kAclAnyTime,
             .summary = "Names all command categories, or the members of one.",
             .since = "6.0.0",
             .group = "server",
             .complexity = "O(N) for N known commands",
             .arguments = "[category]"},
     .run = Cat},
    {.row = {.name = "acl|deluser",
             .arity = -3,
             .flags = kAdmin,
             .summary = "Removes users. Clients that are logged in as them are disconnected.",
             .since = "6.0.0",
             .group = "server",
             .complexity = "O(N) for N users",
             .arguments = "username...",
             .tips = "request_policy:all_nodes response_policy:all_succeeded"},
     .run = DelUser},
    {.row = {.name = "acl|dryrun",
             .arity = -4,
             .flags = kAdmin,
             .summary = "Checks whether a user's permissions allow a command.",
             .since = "7.0.0",
             .group = "server",
             .complexity = "O(1)",
             .arguments = "username command [arg]..."},
     .run = DryRun,
     .audit = AuditDryRun},
    {.row = {.name = "acl|genpass",
             .arity = -2,
             .flags = kAclAnyTime,
             .summary = "Makes a random secret in hexadecimal, of 256 bits by default.",
             .since = "6.0.0",
             .group = "server",
             .complexity = "O(1)",
             .arguments = "[bits:integer]"},
     .run = GenPass},
    {.row = {.name = "acl|getuser",
             .arity = 3,
             .flags = kAdmin,
             .summary = "Shows one user's flags, password hashes and permissions.",
             .since = "6.0.0",
             .group = "server",
             .complexity = "O(N) for a user with N rules",
             .arguments = "username"},
     .run = GetUser,
     .audit = AuditAsRead},
    {.row = HelpRow("acl|help", "6.0.0", "server"), .run = AclHelp},
    {.row = {.name = "acl|list",
             .arity = 2,
             .flags = kAdmin,
             .summary = "Shows each user as a line for the aclfile.",
             .since = "6.0.0",
             .group = "server",
             .complexity = "O(N) for N users"},
     .run = AclList,
     .audit = AuditAsRead},
    {.row = {.name = "acl|load",
             .arity = 2,
             .flags = kAdmin,
             .summary = "Replaces all users with those in the aclfile.",
             .since = "6.0.0",
             .group = "server",
             .complexity = "O(N) for N users"},
     .run = AclLoad},
    {.row = {.name = "acl|save",
             .arity = 2,
             .flags = kAdmin,
             .summary = "Writes all users to the aclfile.",
             .since = "6.0.0",
             .group = "server",
             .complexity = "O(N) for N users",
             .tips = "request_policy:all_nodes response_policy:all_succeeded"},
     .run = AclSave},
    {.row = {.name = "acl|setuser",
             .arity = -3,
             .flags = kAdmin,
             .summary = "Applies rules to a user, who is added if necessary.",
             .since = "6.0.0",
             .group = "server",
             .complexity = "O(N) for N rules",
             .arguments = "username [rule]...",
             .tips = "request_policy:all_nodes response_policy:all_succeeded"},
     .run = SetUser,
     .audit = AuditSetUser},
    {.row = {.name = "acl|users",
             .arity = 2,
             .flags = kAdmin,
             .summary = "Names every user.",
             .since = "6.0.0",
             .group = "server",
             .complexity = "O(N) for N users"},
     .run = Users,
     .audit = AuditAsRead},
    {.row = {.name = "acl|whoami",
             .arity = 2,
             .flags = kAclAnyTime,
             .summary = "Tells as which user the caller is logged in.",
             .since = "6.0.0",
             .group = "server",
             .complexity = "O(1)"},
     .run = WhoAmI},
};

}  // namespace

std::span<const SessionCommand> AclCommands() { return kAclCommands; }

}  // namespace kindred
