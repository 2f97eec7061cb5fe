#include "tests/unit/frontend/server/commands_page.h"

#include <algorithm>
#include <span>
#include <string_view>
#include <tuple>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "command/syntax.h"
#include "fmt/format.h"
#include "server/command_families.h"
#include "session/session_command.h"

namespace kindred {
namespace {

constexpr std::string_view kHead = R"(# Commands

<!-- Made from the command rows in src/: `KINDRED_WRITE=1 unit_server` writes it anew. -->

Replies and error texts are those of Redis 7.4, in RESP2 and RESP3. Where Kindred does something else, the
line says so after **Here:**. [Several keys at once](compatibility.md#transactions-and-multi-key-commands) and
[what is missing](compatibility.md#differences-from-redis) have pages of their own.

| port | what commands see |
| --- | --- |
| standalone (`port`) | all keys of the cluster, from any node, in 16 databases |
| cluster (`cluster-port`) | the same keys, in database 0 only. `SCAN`, `KEYS`, `RANDOMKEY` and `DBSIZE` cover the slots whose primary this node is. A command for a key of another node is served; only a client with an [old slot map](compatibility.md#cluster-clients) gets `MOVED`. Only here do the commands below "Cluster" work. |

`[]` marks optional arguments, `<>` a required choice, and `...` repetition.
Every command with subcommands also has `HELP`: `CLIENT HELP`, `DEBUG HELP`.
)";

constexpr std::string_view kOfThisNode = "Covers this node only.";
constexpr std::string_view kNothingToSwitch =
    "Changes nothing, as every node answers for every slot.";
constexpr std::string_view kReadsAnywhere =
    "Reads are equally consistent at every node, with or without `READONLY`.";
constexpr std::string_view kForAllNodes = "Applies to the whole cluster.";
constexpr std::string_view kScripts = "See [Scripts](compatibility.md#scripts).";
constexpr std::string_view kTimes =
    "A command's time includes waiting for other nodes and the disk.";
constexpr std::string_view kNothingLeft =
    "Does nothing: acknowledged writes are already on disk, unless `appendfsync` says otherwise.";

constexpr CommandDifference kDifferences[] = {
    {"acl|deluser", kForAllNodes},
    {"acl|load", "Makes the file's users the whole cluster's."},
    {"acl|setuser", kForAllNodes},
    {"asking", kNothingToSwitch, true},
    {"bgrewriteaof", kNothingLeft, true},
    {"bgsave",
     "Starts writing an [RDB file](../operate/backup.md#rdb-files-for-redis) of the whole cluster.",
     true},
    {"client|kill",
     "Filters that name clients also reach [other "
     "nodes](../develop/load-balancers.md#client-commands)."},
    {"client|list",
     "Lists this node's clients, and on the standalone port also the named ones of other nodes. "
     "`ID` finds a client at any node.",
     true},
    {"client|pause", "On the standalone port it applies to all nodes, and fails if it misses one."},
    {"client|unpause", "On the standalone port it applies to all nodes."},
    {"client|no-touch", "Shows in `CLIENT LIST`, but reads still count as uses for eviction."},
    {"cluster|count-failure-reports", "Nodes do not report each other, so there are none."},
    {"cluster|countkeysinslot", "0 unless this node is the slot's master."},
    {"cluster|getkeysinslot",
     "Empty unless this node is the slot's master, or the connection has lately used that slot."},
    {"cluster|meet", "Joins this empty, single node to the other node's cluster.", true},
    {"config|set",
     "Changes this node only, but `requirepass`, `notify-keyspace-events` and `colocate` the whole "
     "cluster. `colocate` changes while no key would get another slot by it."},
    {"dbsize", "Adds up the counts of the primaries."},
    {"debug", "`OBJECT`, `SLEEP` and `SET-ACTIVE-EXPIRE`.", true},
    {"del", "Atomic, up to [a limit](limits.md#transactions-and-multi-key-commands)."},
    {"dump", "The payload is [that of Redis](compatibility.md#payloads-of-dump)."},
    {"eval", kScripts},
    {"fcall", kScripts},
    {"flushall", "Frees no space on the disk by itself."},
    {"flushdb", "Frees no space on the disk by itself."},
    {"info", kOfThisNode},
    {"keys", "Reads a majority of each range, so it costs more."},
    {"lastsave",
     "Returns when `dbfilename` was last written, or without such a file when the node started.",
     true},
    {"latency|histogram", kTimes},
    {"mget",
     "Reads several strings. Atomic, up to [a "
     "limit](limits.md#transactions-and-multi-key-commands).",
     true},
    {"monitor", kOfThisNode},
    {"mset",
     "Sets one or more keys. Atomic, up to [a "
     "limit](limits.md#transactions-and-multi-key-commands).",
     true},
    {"object|encoding", "Reports the encoding that Redis would use."},
    {"object|freq", "Adds up the uses at all live nodes. In a script it fails."},
    {"object|idletime", "Since the last use at any live node. In a script it is 0."},
    {"readonly", kReadsAnywhere, true},
    {"readwrite", kReadsAnywhere, true},
    {"publish", "On the cluster port it returns how many of the node's own clients got it."},
    {"restore", "Takes the payloads of Redis 2.6 to 8.8 and Valkey 9."},
    {"swapdb", "All nodes have to be up, and no data may be moving."},
    {"role", "A master without replicas, except as `replica-roles` says."},
    {"save",
     "Writes an [RDB file](../operate/backup.md#rdb-files-for-redis) of the whole cluster, and "
     "syncs this node's log, whatever `appendfsync` says.",
     true},
    {"scan", "Reads a majority of each range, so it costs more."},
    {"set", "`IFEQ` is Valkey's: it writes if the value equals the given one."},
    {"shutdown",
     "Shuts this node down cleanly. Only with `SAVE` it writes an RDB file; nothing is lost "
     "without one.",
     true},
    {"slowlog|get", kTimes},
    {"unlink", "The same as `DEL`.", true},
    {"wait",
     "Returns at once with W - 1, the number of further replicas that have every acknowledged "
     "write.",
     true},
    {"waitaof",
     "Returns at once 1 and W - 1, as an answered write is synced on W nodes; with another "
     "`appendfsync` than `always` 0 and 0.",
     true},
    {"watch", "On the cluster port all keys have to be of one slot."},
};

constexpr std::string_view kRefusedHead = R"(
## Refused

These commands return an error that gives the reason: Kindred assigns slots, primaries and
replicas automatically, and loads no modules.

)";

constexpr std::string_view kRefusedCommands[] = {"failover",      "module|load", "module|loadex",
                                                 "module|unload", "replicaof",   "slaveof"};

using Rows = std::vector<const CommandRow*>;

// Redis's own versions begin with 1.0.
bool IsKindredsOwn(const CommandRow& row) { return row.since.starts_with("0."); }

// What cannot be run, as only its subcommands can, and what the page's head tells once for all.
bool IsLeftOut(const CommandTable& commands, const CommandRow& row) {
  const bool is_container = !commands.SubcommandsOf(row).empty() && !row.ArityFits(1);
  return is_container || row.name.ends_with("|help");
}

std::string TitleOf(const CommandRow& row) {
  if (IsKindredsOwn(row)) return "Kindred's own";
  if (row.group == "json") return "JSON";
  if (row.group == "bf") return "Bloom filter";
  std::string title(row.group);
  title[0] = absl::ascii_toupper(title[0]);
  return title;
}

// Kindred's own commands come first, then one group after the other.
bool StandsBefore(const CommandRow* a, const CommandRow* b) {
  const auto place = [](const CommandRow* row) {
    const bool is_own = IsKindredsOwn(*row);
    return std::tuple(!is_own, is_own ? std::string_view() : row->group, row->name);
  };
  return place(a) < place(b);
}

// Of a table's cell, where a bar ends also what is code.
std::string Code(const std::string& text) {
  return "`" + absl::StrReplaceAll(text, {{"|", "\\|"}}) + "`";
}

// As in Redis, `replaced_by` marks with "!" a word that is not to be linked.
std::string Sentence(std::string_view text) {
  std::string sentence = absl::StrReplaceAll(
      std::string(text), {{"|", "\\|"}, {"<", "\\<"}, {"*", "\\*"}, {"`!", "`"}});
  if (!sentence.ends_with('.')) sentence += ".";
  return sentence;
}

std::string WhatItDoes(const CommandRow& row) {
  const auto* const difference =
      std::find_if(std::begin(kDifferences), std::end(kDifferences),
                   [&row](const CommandDifference& one) { return one.name == row.name; });
  const bool differs = difference != std::end(kDifferences);
  std::vector<std::string> sentences;
  if (!row.summary.empty() && !(differs && difference->is_all)) {
    sentences.push_back(Sentence(row.summary));
  }
  if (differs) sentences.push_back(fmt::format("**Here:** {}", difference->text));
  if (!row.replaced_by.empty()) {
    sentences.push_back("Deprecated: use " + Sentence(row.replaced_by));
  }
  return absl::StrJoin(sentences, " ");
}

std::string Tables(const Rows& rows) {
  std::string tables, title;
  for (const CommandRow* row : rows) {
    if (title != TitleOf(*row)) {
      title = TitleOf(*row);
      tables += "\n## " + title + "\n\n| command | what it does |\n| --- | --- |\n";
    }
    tables += fmt::format("| {} | {} |\n", Code(SyntaxOf(*row)), WhatItDoes(*row));
  }
  return tables;
}

std::string Names(const Rows& rows) {
  return absl::StrJoin(rows, ", ", [](std::string* out, const CommandRow* row) {
    out->append(Code(TypedName(*row)));
  });
}

}  // namespace

std::span<const CommandDifference> CommandDifferences() { return kDifferences; }

bool IsRefused(const CommandRow& row) {
  const std::span<const SessionCommand> admin = ClusterAdminCommands();
  return std::find(std::begin(kRefusedCommands), std::end(kRefusedCommands), row.name) !=
             std::end(kRefusedCommands) ||
         std::any_of(admin.begin(), admin.end(),
                     [&row](const SessionCommand& one) { return one.row.name == row.name; });
}

std::string CommandsPage(const CommandTable& commands) {
  Rows listed, refused;
  for (const CommandRow* row : commands.rows()) {
    if (!IsLeftOut(commands, *row)) (IsRefused(*row) ? refused : listed).push_back(row);
  }
  std::sort(listed.begin(), listed.end(), StandsBefore);
  std::sort(refused.begin(), refused.end(), StandsBefore);
  return fmt::format("{}{}{}{}\n", kHead, Tables(listed), kRefusedHead, Names(refused));
}

}  // namespace kindred
