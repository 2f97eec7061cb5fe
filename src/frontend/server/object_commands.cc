// The commands about values that have no key: the HELP of OBJECT, XGROUP and XINFO, and PFSELFTEST.
#include "hyperloglog/self_test.h"
#include "server/command_families.h"
#include "server/help.h"

namespace kindred {
namespace {

constexpr std::string_view kObjectHelp[] = {
    "ENCODING <key>", "    Names a value's encoding, such as int or listpack.",
    "FREQ <key>",     "    Tells how often a key is used, as LFU eviction scores it.",
    "IDLETIME <key>", "    Tells for how many seconds a key has been unused.",
    "REFCOUNT <key>", "    Tells how many references Redis would hold to such a value.",
};

void ObjectHelp(Session&, Args args, ReplyWriter& reply, uint64_t) {
  WriteHelp(args[0], kObjectHelp, reply);
}

constexpr std::string_view kXgroupHelp[] = {
    "CREATE <key> <groupname> <id|$> [MKSTREAM] [ENTRIESREAD <count>]",
    "    Adds a consumer group to a stream.",
    "    With MKSTREAM, a missing key becomes an empty stream.",
    "CREATECONSUMER <key> <groupname> <consumer>",
    "    Registers a consumer before its first read.",
    "DELCONSUMER <key> <groupname> <consumer>",
    "    Drops one consumer together with its pending entries.",
    "DESTROY <key> <groupname>",
    "    Deletes a consumer group with its consumers and pending entries.",
    "SETID <key> <groupname> <id|$> [ENTRIESREAD <count>]",
    "    Moves the position from which a group reads new entries.",
};

void XgroupHelp(Session&, Args args, ReplyWriter& reply, uint64_t) {
  WriteHelp(args[0], kXgroupHelp, reply);
}

constexpr std::string_view kXinfoHelp[] = {
    "CONSUMERS <key> <groupname>",
    "    Shows each consumer's pending count and idle time.",
    "GROUPS <key>",
    "    Shows each group's position, lag and pending count.",
    "STREAM <key> [FULL [COUNT <count>]]",
    "    Describes a stream, and with FULL its groups and consumers too.",
};

void XinfoHelp(Session&, Args args, ReplyWriter& reply, uint64_t) {
  WriteHelp(args[0], kXinfoHelp, reply);
}

constexpr std::string_view kJsonDebugHelp[] = {
    "MEMORY <key> [<path>]",
    "    Tells how many stored bytes each selected value has.",
};

void JsonDebugHelp(Session&, Args args, ReplyWriter& reply, uint64_t) {
  WriteHelp(args[0], kJsonDebugHelp, reply);
}

void Pfselftest(Session&, Args, ReplyWriter& reply, uint64_t) {
  const std::string error = TestHyperLogLog();
  error.empty() ? reply.Simple("OK") : reply.Error(error);
}

constexpr SessionCommand kObjectCommands[] = {
    {.row = HelpRow("object|help", "6.2.0", "generic", kAclKeyspace), .run = ObjectHelp},
    {.row = HelpRow("xgroup|help", "5.0.0", "stream", kAclStream), .run = XgroupHelp},
    {.row = HelpRow("xinfo|help", "5.0.0", "stream", kAclStream), .run = XinfoHelp},
    {.row = HelpRow("json.debug|help", "8.0.0", "json", kAclJson), .run = JsonDebugHelp},
    {.row = {.name = "pfselftest",
             .arity = 1,
             .flags = kFlagAdmin,
             .acl = kAclHyperLogLog,
             .summary = "Tests the HyperLogLog implementation.",
             .since = "2.8.9",
             .group = "hyperloglog",
             .complexity = "O(1)",
             .is_internal = true},
     .run = Pfselftest,
     .audit = AuditAsRead},
};

}  // namespace

std::span<const SessionCommand> ObjectSessionCommands() { return kObjectCommands; }

}  // namespace kindred
