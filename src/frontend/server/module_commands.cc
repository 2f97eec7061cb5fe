// MODULE: some are built in, and none can be loaded.
#include "clients/modules.h"
#include "clients/session_errors.h"
#include "server/command_families.h"
#include "server/help.h"

namespace kindred {
namespace {

void ModuleList(Session&, Args, ReplyWriter& reply, uint64_t) { WriteModules(reply); }

void NotAllowed(Session&, Args, ReplyWriter& reply, uint64_t) {
  reply.Error(CommandNotAllowed("MODULE", "enable-module-command"));
}

constexpr std::string_view kModuleHelp[] = {
    "LIST",
    "    Names the modules whose commands are built in.",
};

void ModuleHelp(Session&, Args args, ReplyWriter& reply, uint64_t) {
  WriteHelp(args[0], kModuleHelp, reply);
}

constexpr uint32_t kLoadFlags = kFlagNoAsyncLoading | kFlagAdmin | kFlagNoScript;

constexpr SessionCommand kModuleCommands[] = {
    {.row = {.name = "module",
             .arity = -2,
             .summary = "Groups the subcommands for modules.",
             .since = "4.0.0",
             .group = "server",
             .complexity = "See each subcommand"},
     .has_subcommands = true},
    {.row = {.name = "module|list",
             .arity = 2,
             .flags = kFlagAdmin | kFlagNoScript,
             .summary = "Names the modules whose commands are built in.",
             .since = "4.0.0",
             .group = "server",
             .complexity = "O(1)",
             .tips = "nondeterministic_output_order"},
     .run = ModuleList,
     .audit = AuditAsRead},
    {.row = {.name = "module|load",
             .arity = -3,
             .flags = kLoadFlags,
             .summary = "Is refused: Kindred cannot load or unload modules.",
             .since = "4.0.0",
             .group = "server",
             .complexity = "O(1)",
             .arguments = "path [arg]..."},
     .run = NotAllowed},
    {.row = {.name = "module|loadex",
             .arity = -3,
             .flags = kLoadFlags,
             .summary = "Is refused: Kindred cannot load or unload modules.",
             .since = "7.0.0",
             .group = "server",
             .complexity = "O(1)",
             .arguments = "path [configs=CONFIG {name value}]* [ARGS args]..."},
     .run = NotAllowed},
    {.row = {.name = "module|unload",
             .arity = 3,
             .flags = kLoadFlags,
             .summary = "Is refused: Kindred cannot load or unload modules.",
             .since = "4.0.0",
             .group = "server",
             .complexity = "O(1)",
             .arguments = "name"},
     .run = NotAllowed},
    {.row = HelpRow("module|help", "5.0.0", "server"), .run = ModuleHelp},
};

}  // namespace

std::span<const SessionCommand> ModuleCommands() { return kModuleCommands; }

}  // namespace kindred
