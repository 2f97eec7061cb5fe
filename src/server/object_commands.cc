// The commands about values that have no key: the HELP of OBJECT, XGROUP and XINFO, and PFSELFTEST.
#include "hyperloglog/self_test.h"
#include "server/command_families.h"
#include "server/help.h"

namespace kindred {
namespace {

constexpr std::string_view kObjectHelp[] = {
    "ENCODING <key>",
    "    Return the kind of internal representation used in order to store the value",
    "    associated with a <key>.",
    "FREQ <key>",
    "    Return the access frequency index of the <key>. The returned integer is",
    "    proportional to the logarithm of the recent access frequency of the key.",
    "IDLETIME <key>",
    "    Return the idle time of the <key>, that is the approximated number of",
    "    seconds elapsed since the last access to the key.",
    "REFCOUNT <key>",
    "    Return the number of references of the value associated with the specified",
    "    <key>.",
};

void ObjectHelp(Session&, Args args, ReplyWriter& reply, uint64_t) {
  WriteHelp(args[0], kObjectHelp, reply);
}

constexpr std::string_view kXgroupHelp[] = {
    "CREATE <key> <groupname> <id|$> [MKSTREAM] [ENTRIESREAD <count>]",
    "    Create a consumer group. MKSTREAM creates the stream if it does not exist.",
    "CREATECONSUMER <key> <groupname> <consumer>",
    "    Create a consumer in the group.",
    "DELCONSUMER <key> <groupname> <consumer>",
    "    Remove the consumer and its pending entries.",
    "DESTROY <key> <groupname>",
    "    Remove the group.",
    "SETID <key> <groupname> <id|$> [ENTRIESREAD <count>]",
    "    Set the last ID that was delivered to the group.",
};

void XgroupHelp(Session&, Args args, ReplyWriter& reply, uint64_t) {
  WriteHelp(args[0], kXgroupHelp, reply);
}

constexpr std::string_view kXinfoHelp[] = {
    "CONSUMERS <key> <groupname>",
    "    Show the consumers of the group.",
    "GROUPS <key>",
    "    Show the consumer groups of the stream.",
    "STREAM <key> [FULL [COUNT <count>]]",
    "    Show information about the stream.",
};

void XinfoHelp(Session&, Args args, ReplyWriter& reply, uint64_t) {
  WriteHelp(args[0], kXinfoHelp, reply);
}

void Pfselftest(Session&, Args, ReplyWriter& reply, uint64_t) {
  const std::string error = TestHyperLogLog();
  error.empty() ? reply.Simple("OK") : reply.Error(error);
}

constexpr SessionCommand kObjectCommands[] = {
    {.row = HelpRow("object|help", "6.2.0", "generic", kAclKeyspace), .run = ObjectHelp},
    {.row = HelpRow("xgroup|help", "5.0.0", "stream", kAclStream), .run = XgroupHelp},
    {.row = HelpRow("xinfo|help", "5.0.0", "stream", kAclStream), .run = XinfoHelp},
    {.row = {.name = "pfselftest",
             .arity = 1,
             .flags = kFlagAdmin,
             .acl = kAclHyperLogLog,
             .summary = "Tests the HyperLogLog implementation.",
             .since = "2.8.9",
             .group = "hyperloglog",
             .complexity = "O(1)",
             .is_internal = true},
     .run = Pfselftest},
};

}  // namespace

std::span<const SessionCommand> ObjectSessionCommands() { return kObjectCommands; }

}  // namespace kindred
