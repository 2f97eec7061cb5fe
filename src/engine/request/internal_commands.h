// Commands that only nodes give each other: no client finds them.
//
//   _record key [outline]  the record of the key, or its OutlineOf, as a bulk string of its bytes
//   _record key small      the outline only if the value is large; likewise for _queue
//   _queue key [outline]   the same, in a part that waits for others (state/decisions.h)
//   _change key change   the bytes of a Change (value/change.h): does just that
//   _add key change      the same, but refused at maxmemory
//   _free key change     the same, but a full disk takes it (primary/full_disk.h)
//   _evict key which     deletes the key, which may be "any" or has to be "volatile": :1 or :0
//   _expire key ms       deletes the key if its value has expired, and tells `expired`: :1. :0 if
//                        there is nothing to delete, or siblings live; :-1 if it is not `ms` yet
//                        (maintenance/sweeper.h)
//   _decide key what     writes "done", while it can be, or "dropped" if nothing stands there;
//                        tells what stands (state/decisions.h)
//   _roster key proposal next  a compare-and-set of the roster (request/roster_key.h)
//   _trim key            removes expired fields of a hash, and stores what its siblings merge to
//   _reap key page       :1 if no version of the key names that page's tree, or ever will;
//                        :0 if one does; :2 if it has deleted detached pages of that tree;
//                        :-1: ask again (maintenance/reaper.h)
//   _stage, _unstage     see request/staged_trees.h
//   _document ...        see request/document_command.h
//   _script ...          runs a script (script/script_call.h)
//
// The rows live as long as the process. Any thread.
#ifndef KINDRED_REQUEST_INTERNAL_COMMANDS_H_
#define KINDRED_REQUEST_INTERNAL_COMMANDS_H_

#include <span>
#include <string_view>

#include "causal/record.h"
#include "command/table.h"
#include "resp/reply_parser.h"

namespace kindred {

inline constexpr std::string_view kOutlineWord = "outline";
inline constexpr std::string_view kSmallWord = "small";

std::span<const CommandRow> InternalCommands();
const CommandRow& RecordRow();
const CommandRow& QueueRow();

const CommandRow& ReapRow();
const CommandRow& ChangeRow();
const CommandRow& AddRow();
const CommandRow& FreeRow();
const CommandRow& EvictRow();
const CommandRow& ExpireRow();
const CommandRow& DecideRow();
const CommandRow& RosterRow();

// Runs _expire, which has to see the expired value that a handler is not shown.
void RunExpire(Args args, Draft& draft, const Call& call, ReplyWriter& reply);

// All commands on keys that a node may be asked to run by another.
const CommandTable& NodeCommands();

// The record without its values, unless they have to be merged to tell whether the key exists.
// Collections keep their heads. It must never be stored.
Record OutlineOf(Record record);
// The command replaces or deletes its key, or leaves it alone, and never looks at the value. So it
// can run on an outline.
bool ReplacesUnseen(const CommandRow& row, Args args);
// Also true of an empty string.
bool MayBeOutline(const Record& record);

// How much of a record is read. kSmallValue: the outline, unless the value costs less than asking
// for it later.
enum class Detail : uint8_t { kValue, kOutline, kSmallValue };
Record WithDetail(const Record& record, Detail detail);

// The record of a reply to _record. False if it is none, but an error.
bool RecordOfReply(std::string_view reply, Record* record);
bool RecordOfReply(const ReplyNode& reply, Record* record);

}  // namespace kindred

#endif  // KINDRED_REQUEST_INTERNAL_COMMANDS_H_
