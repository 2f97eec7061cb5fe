// MIGRATE. Another thread does the work, and the client's next command waits for it.
#include <algorithm>
#include <memory>
#include <set>

#include "command/handler_tools.h"
#include "server/command_families.h"
#include "session/migration.h"
#include "session/server.h"
#include "session/session.h"

namespace kindred {
namespace {

constexpr size_t kMigrateOptionsAt = 6;
constexpr int64_t kMigrateTimeoutDefaultMs = 1000;

// How many words the option has that begins with `word`.
size_t MigrateOptionWords(std::string_view word) {
  return SameWord(word, "auth") ? 2 : SameWord(word, "auth2") ? 3 : 1;
}

KeyRange KeysOfMigrate(Args args) {
  for (size_t i = kMigrateOptionsAt; i < args.size(); i += MigrateOptionWords(args[i])) {
    if (SameWord(args[i], "keys")) return {i + 1, args.size() - i - 1};
  }
  return {3, 1};
}

// Empty: they are fine.
std::string_view ParseMigrateOptions(Args args, Migration* migration) {
  for (size_t i = kMigrateOptionsAt; i < args.size(); i += MigrateOptionWords(args[i])) {
    const size_t words = MigrateOptionWords(args[i]);
    if (SameWord(args[i], "keys")) {
      if (args[3].empty()) break;
      return "ERR When using MIGRATE KEYS option, the key argument must be set to the empty string";
    }
    if (SameWord(args[i], "copy")) {
      migration->copies = true;
    } else if (SameWord(args[i], "replace")) {
      migration->replaces = true;
    } else if (words > 1 && i + words <= args.size()) {
      migration->login.assign(args.begin() + i, args.begin() + i + words);
      migration->login.front() = "AUTH";
    } else {
      return kSyntax;
    }
  }
  return {};
}

void Migrate(Session& session, Args args, ReplyWriter& reply, uint64_t) {
  Migration migration;
  if (const std::string_view error = ParseMigrateOptions(args, &migration); !error.empty())
    return reply.Error(error);
  int64_t timeout_ms = 0;
  if (!ExpectInteger(args[5], &timeout_ms, reply) ||
      !ExpectInteger(args[4], &migration.to_db, reply))
    return;
  migration.host = args[1];
  migration.port =
      static_cast<int>(std::clamp<int64_t>(ParseInt64(args[2]).value_or(0), 0, 1 << 16));
  migration.timeout_ms = static_cast<int>(
      timeout_ms <= 0 ? kMigrateTimeoutDefaultMs : std::min<int64_t>(timeout_ms, INT32_MAX));
  migration.from_db = session.db();
  const KeyRange keys = KeysOfMigrate(args);
  std::set<std::string_view> named;
  for (const std::string_view key : args.subspan(keys.first, keys.count)) {
    if (named.insert(key).second) migration.keys.emplace_back(key);
  }
  const auto pipe = migration.reply = std::make_shared<BytePipe>();
  const auto& migrate = session.server().migrate;
  if (migrate == nullptr || !migrate(std::move(migration)))
    return reply.Error("TRYAGAIN this node runs as many MIGRATE commands as it can");
  session.ReplyFrom(pipe);
}

// The host, the port, the key and the database. Passwords come behind them.
AuditedCall AuditMigrate(const CommandTable& commands, Args words) {
  return AuditAsChange(commands, words.first(4));
}

constexpr SessionCommand kMigrateCommands[] = {
    {.row = {.name = "migrate",
             .arity = -6,
             .flags = kFlagWrite | kFlagMovableKeys | kFlagNoScript | kFlagNoMulti,
             .acl = kAclKeyspace | kAclDangerous,
             .keys = {3, 3, 1},
             .key_use = kKeyReadWrite | kKeyAccess | kKeyDelete,
             .find_keys = KeysOfMigrate,
             .summary = "Moves or copies keys to another server.",
             .since = "2.6.0",
             .group = "generic",
             .complexity = "That of DUMP and RESTORE, for each key",
             .arguments =
                 "host port:integer key destination-db:integer timeout:integer [COPY] "
                 "[REPLACE] [authentication=AUTH password|auth2=AUTH2 {username password}] "
                 "[KEYS key]...",
             .tips = "nondeterministic_output"},
     .run = Migrate,
     .after_all = true,
     .audit = AuditMigrate},
};

}  // namespace

std::span<const SessionCommand> MigrateCommands() { return kMigrateCommands; }

}  // namespace kindred
