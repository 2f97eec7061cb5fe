// One command: its row is the single truth from which COMMAND, COMMAND DOCS, ACL, routing and
// metrics derive, and it stands beside its handler. Handlers are pure functions of (value,
// arguments, call): they know nothing of nodes, disks, siblings or quorums.
#ifndef KINDRED_COMMAND_ROW_H_
#define KINDRED_COMMAND_ROW_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <span>
#include <string_view>

#include "causal/record.h"
#include "resp/reply_writer.h"
#include "topology/database_map.h"
#include "topology/topology.h"
#include "value/change.h"
#include "value/key_event.h"
#include "value/lookups.h"
#include "value/value.h"

namespace kindred {

using Args = std::span<const std::string_view>;  // args[0] is the command's name as it was typed

struct CommandRow;
struct ScriptContext;  // script/script_context.h

// A key with what it holds. The name is good until the run ends.
struct KeyDraft {
  std::string_view name;
  uint8_t db = 0;
  Draft* draft = nullptr;
};

// What a handler may know besides the value and the arguments, and where it says what it read.
struct Call {
  uint64_t now_ms = 0;  // by which keys expire; 0 while an import suspends expiry
  uint8_t db = 0;       // its stored number
  size_t value_bytes_max = 512u << 20;
  const Topology* topology = nullptr;  // for the names of nodes and databases
  Lookups* lookups = nullptr;          // where CountLookup (handler_tools.h) adds; null: nowhere
  // When 1970 began, by time_ms: later than 0 if the wall clocks were set back. For times that
  // clients name, or are told.
  uint64_t epoch_ms = 0;
  ScriptContext* script = nullptr;  // kScript
  KeyEvents* events = nullptr;      // where it is told what becomes of keys; null: nowhere.
                                    // REQUIRES: lookups, if it is there
  bool is_full = false;             // a script's commands with kFlagDenyOom are refused
  bool keys_tokens = false;         // context tokens are tied to their key (causal/token.h)
  bool hands_over_pages = false;    // a RENAME within a slot does not copy them (value/pages.h)
  // Hears of the keys that a script uses, for LRU and LFU. May be null.
  const std::function<void(std::string_view key, uint8_t db)>* count_use = nullptr;
  // The flush watermark of a database, for WATCH. May be null.
  const std::function<uint64_t(uint8_t db)>* flushed = nullptr;
  const CommandRow* row = nullptr;           // for its `run`,
  PageSource* pages = nullptr;               // which needs this, too
  size_t made_pages_max = kChangedPagesMax;  // if the row MakesCollection, and comes by itself
  size_t pruned_pages_max = kPrunedPagesMax;
  bool may_block = false;  // the command comes by itself, not from MULTI or a script
  // The name of an unguarded write, which makes an edit (causal/collection_head.h). Time 0: it is
  // guarded.
  Dot unguarded_dot = {};
  bool is_replica_away = false;  // so it may take edits that this command does not see
  // Any key of `db`, where a script calls the command (SORT ... BY); else null.
  const std::function<KeyDraft(std::string_view key)>* other_key = nullptr;
  uint64_t clock_ms = 0;  // the cluster's time; 0: the same as now_ms

  // For all but the question whether something has expired.
  uint64_t time_ms() const { return clock_ms != 0 ? clock_ms : now_ms; }
  DatabaseMap databases() const;
};

// `value` is null where the key does not exist (never written, deleted or expired). Exactly one
// reply is written.
using ReadHandler = void (*)(const ValueView* value, Args args, const Call& call,
                             ReplyWriter& reply);
using RecordHandler = void (*)(const Record& record, Args args, const Call& call,
                               ReplyWriter& reply);
using WriteHandler = Change (*)(const ValueView* value, Args args, const Call& call,
                                ReplyWriter& reply);
// Sees the values of all keys as they are at one moment: values[i] is what the i-th key in the
// order of KeysOf holds, and changes[i] what becomes of it; all of them are None on entry. A key
// that stands twice has its value in both places, and its changes count one after the other. Where
// the reply is an error all of them are None.
using ManyHandler = void (*)(std::span<const ValueView* const> values, Args args, const Call& call,
                             ReplyWriter& reply, std::span<Change> changes);

// Runs commands of its own, on keys[i], what the i-th key in the order of KeysOf holds. What it
// lacks it says in `call.script`: then nothing of the run counts.
using ScriptHandler = void (*)(std::span<Draft* const> keys, Args args, const Call& call,
                               ReplyWriter& reply);

// Of a kRead, kWrite or kManyKeys row, in place of its kind's handler: it changes the drafts
// itself, and tells its own events (collection/command_keys.h). If `call.pages` misses a page, it
// changes nothing and its reply is a guess.
using DraftHandler = ScriptHandler;

enum class RowKind : uint8_t {
  kRead,        // ReadHandler, one key or several that are joined
  kRecordRead,  // RecordHandler: sees all siblings
  kWrite,       // WriteHandler
  kManyKeys,    // ManyHandler: reads and writes several keys as one (without kFlagWrite: reads)
  kScript,      // ScriptHandler; EVAL and its like have none, the node makes such a row of them
  kKeyspace,    // SCAN, KEYS, DBSIZE, ...: the node's own work over many keys; or PUBLISH
  kSession,     // answered where the client is connected: PING, CLIENT, CONFIG, ...
  kContainer,   // never run, only its subcommands are: OBJECT (CommandTable::FindFor)
};

// How the replies of a command's parts, one for each key, become one.
enum class Join : uint8_t {
  kOneKey,  // there is only one part
  kSum,     // integers are added (DEL, EXISTS)
  kArray,   // replies become the elements of an array, in the order of the keys (MGET)
  kAllOk,   // +OK, or the first error (MSET)
};

// Redis's command flags (COMMAND INFO prints their names).
enum CommandFlag : uint32_t {
  kFlagWrite = 1u << 0,
  kFlagReadonly = 1u << 1,
  kFlagDenyOom = 1u << 2,
  kFlagFast = 1u << 3,
  kFlagAdmin = 1u << 4,
  kFlagNoScript = 1u << 5,
  kFlagLoading = 1u << 6,
  kFlagStale = 1u << 7,
  kFlagNoAuth = 1u << 8,
  kFlagNoAsyncLoading = 1u << 9,
  kFlagMovableKeys = 1u << 10,
  kFlagAllowBusy = 1u << 11,
  kFlagNoMulti = 1u << 12,
  kFlagBlocking = 1u << 13,
  kFlagPubsub = 1u << 14,
  kFlagSkipMonitor = 1u << 15,
  kFlagSkipSlowlog = 1u << 16,
  kFlagNoMandatoryKeys = 1u << 17,
  kFlagMayReplicate = 1u << 18,  // scripts and PUBLISH: others may see it; COMMAND does not tell
  kFlagNoTouch = 1u << 19,       // to ask for its keys is no use of them; likewise
  kFlagCollection = 1u << 20,    // of a type other than plain strings; likewise
  // Clients pass work to others by it, so it waits for their earlier writes; likewise.
  kFlagHandsOver = 1u << 21,
  // It needs no more of a key than its existence, type and expiry; likewise.
  kFlagNoValue = 1u << 22,
};

// Redis's ACL categories. A row names those that its flags do not imply (AclCategoriesOf).
enum AclCategory : uint32_t {
  kAclKeyspace = 1u << 0,
  kAclRead = 1u << 1,
  kAclWrite = 1u << 2,
  kAclString = 1u << 3,
  kAclBitmap = 1u << 4,
  kAclAdmin = 1u << 5,
  kAclFast = 1u << 6,
  kAclSlow = 1u << 7,
  kAclDangerous = 1u << 8,
  kAclConnection = 1u << 9,
  kAclTransaction = 1u << 10,
  kAclPubsub = 1u << 11,
  kAclBlocking = 1u << 12,
  kAclScripting = 1u << 13,
  kAclSet = 1u << 14,
  kAclSortedSet = 1u << 15,
  kAclList = 1u << 16,
  kAclHash = 1u << 17,
  kAclHyperLogLog = 1u << 18,
  kAclGeo = 1u << 19,
  kAclStream = 1u << 20,
  kAclJson = 1u << 21,
  kAclBloom = 1u << 22,
  kAclSearch = 1u << 23,
};

// What a command does to its keys, for the key specifications of COMMAND INFO: one of the first
// four, which speak of the value and what belongs to it, and what it does to the user's data.
enum KeyUse : uint32_t {
  kKeyReadOnly = 1u << 0,
  kKeyReadWrite = 1u << 1,
  kKeyOverwrite = 1u << 2,
  kKeyRemove = 1u << 3,
  kKeyAccess = 1u << 4,
  kKeyUpdate = 1u << 5,
  kKeyInsert = 1u << 6,
  kKeyDelete = 1u << 7,
  kKeyVariable = 1u << 8,  // depends on the options
};

// What a command does with the channels among its arguments.
enum ChannelUse : uint32_t {
  kChannelAsked = 1u << 0,    // the user's rules have to allow it: anything but to unsubscribe
  kChannelPattern = 1u << 1,  // they are patterns, which the rules have to name literally
  kChannelShard = 1u << 2,    // they have a slot, like keys
};

// Where the keys stand among the arguments. first 0: no keys; last -1: up to the last argument.
struct KeyPositions {
  int first = 0;
  int last = 0;
  int step = 0;
  int count_at = 0;  // the argument that says how many there are; 0: none does
};
inline constexpr KeyPositions kNoKeys = {0, 0, 0};
inline constexpr KeyPositions kFirstKey = {1, 1, 1};
inline constexpr KeyPositions kAllKeys = {1, -1, 1};
inline constexpr KeyPositions kKeyValuePairs = {1, -1, 2};
inline constexpr KeyPositions kCountedKeys = {3, -1, 1, 2};  // EVAL script numkeys key ...

// The positions of the keys in `args`, in order; empty where the command has none.
struct KeyRange {
  size_t first = 0, count = 0, step = 1;
  // Not 0: the first of the `count` keys stands here, apart from the others, which begin at
  // `first`.
  size_t lead = 0;
  size_t At(size_t i) const {
    return lead == 0 ? first + i * step : i == 0 ? lead : first + (i - 1) * step;
  }
};

struct CommandRow {
  std::string_view name;  // lower case; a subcommand is "client|id"
  int arity = 0;          // with the name; negative: at least that many
  uint32_t flags = 0;
  uint32_t acl = 0;
  KeyPositions keys = kNoKeys;
  uint32_t key_use = 0;
  uint32_t rest_use = 0;  // of all keys but the first, where it is another; 0: the same
  KeyPositions channels = kNoKeys;
  uint32_t channel_use = 0;
  RowKind kind = RowKind::kSession;
  Join join = Join::kOneKey;
  ReadHandler read = nullptr;
  RecordHandler read_record = nullptr;
  WriteHandler write = nullptr;
  ManyHandler many = nullptr;
  ScriptHandler script = nullptr;
  DraftHandler run = nullptr;
  // Where the keys stand, if `keys` cannot say that (XREAD, ZUNIONSTORE); `keys` then has those
  // with a fixed place. REQUIRES: the arity fits.
  KeyRange (*find_keys)(Args args) = nullptr;
  // Whether the command with these arguments means "whatever was there" (a plain SET), or can be
  // merged by element (SADD), so that it may be written unguarded. Null: never, the command reads,
  // modifies and writes.
  bool (*blind)(Args args) = nullptr;
  // Refuses arguments that the command as a whole cannot have, before it is split into its parts:
  // false, and one error is written. Null: nothing is refused that early.
  bool (*check)(Args args, ReplyWriter& reply) = nullptr;
  // The database of the i-th key, in a session that has selected `db` (COPY ... DB). Null: that of
  // the session. REQUIRES: `check` has let the arguments pass.
  uint8_t (*db_of_key)(Args args, size_t i, uint8_t db) = nullptr;
  // What these arguments make of key_use, which then has kKeyVariable (SET ... GET also reads).
  uint32_t (*key_use_of)(Args args) = nullptr;
  // What keyspace notifications call it when a key gets a value; empty: the command's name.
  std::string_view event = {};

  // Documentation, for COMMAND INFO and COMMAND DOCS.
  std::string_view summary = {};
  std::string_view since = {};  // the version of Redis, or of Kindred for its own commands
  std::string_view group = {};  // "string", "generic", "connection", "server", "cluster"
  std::string_view complexity = {};
  std::string_view arguments = {};  // argument_docs.h has the grammar
  std::string_view tips = {};       // hints for clients and proxies, between them one space
  std::string_view key_notes = {};
  std::string_view deprecated_since = {};
  std::string_view replaced_by = {};
  bool is_internal = false;  // for the maintainers of the server, not for applications

  bool ArityFits(size_t args) const {
    return arity >= 0 ? args == static_cast<size_t>(arity) : args >= static_cast<size_t>(-arity);
  }
  bool IsSubcommand() const { return name.find('|') != std::string_view::npos; }
};

// It may give a key a whole new collection, as RENAME, RESTORE and the STORE commands do.
inline bool MakesCollection(const CommandRow& row) {
  return row.run != nullptr && ((row.key_use | row.rest_use) & kKeyOverwrite) != 0;
}

// For CommandRow::blind.
inline bool WithAnyArguments(Args) { return true; }

// If a row with `run` has malformed arguments that name no key, the first argument stands for one:
// the command is routed like any other, and its handler refuses it.
KeyRange KeysOf(const CommandRow& row, Args args);
KeyRange NamedKeysOf(const CommandRow& row, Args args);  // without that
KeyRange ChannelsOf(const CommandRow& row, Args args);   // likewise

// The stored number of the i-th key's database, where that of the session's is `db`. REQUIRES:
// `check` has let the arguments pass.
uint8_t StoredDbOfKey(const CommandRow& row, Args args, size_t i, uint8_t db,
                      const DatabaseMap& databases);
// Whether the command counts for LRU and LFU. Deletions and internal commands do not.
inline bool UsesItsKeys(const CommandRow& row) {
  const bool deletes = (row.key_use & kKeyRemove) != 0 && row.kind == RowKind::kWrite;
  return (row.flags & kFlagNoTouch) == 0 && !deletes && !row.name.starts_with('_');
}
// Whether all of them are of one slot.
bool InOneSlot(const CommandRow& row, Args args, const Topology& topology);

// What the command with these arguments does to its i-th key: bits of KeyUse without kKeyVariable.
uint32_t KeyUseOf(const CommandRow& row, Args args, size_t i);

// The row's own categories and those that its flags imply, as in Redis: a command that writes is
// in @write, one that is not @fast is @slow, and so on.
uint32_t AclCategoriesOf(const CommandRow& row);

}  // namespace kindred

#endif  // KINDRED_COMMAND_ROW_H_
