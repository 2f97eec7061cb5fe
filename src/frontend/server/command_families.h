// The server's own commands (session/session_command.h), family by family; each family stands
// beside its handlers in the file of its name.
//
// Constant data; any thread.
#ifndef KINDRED_SERVER_COMMAND_FAMILIES_H_
#define KINDRED_SERVER_COMMAND_FAMILIES_H_

#include <span>

#include "session/session_command.h"

namespace kindred {

std::span<const SessionCommand> ConnectionCommands();      // HELLO, PING, SELECT, ...
std::span<const SessionCommand> ClientCommands();          // CLIENT: what is said of clients
std::span<const SessionCommand> ClientControlCommands();   // CLIENT KILL, PAUSE, REPLY, ...
std::span<const SessionCommand> ClientTrackingCommands();  // CLIENT TRACKING, CACHING, ...
std::span<const SessionCommand> ConfigCommands();          // CONFIG
std::span<const SessionCommand> ServerCommands();          // INFO, TIME, MONITOR, ...
std::span<const SessionCommand> DurabilityCommands();      // SAVE, WAIT, SHUTDOWN, ...
std::span<const SessionCommand> ReplicationCommands();     // ROLE, REPLICAOF, ...
std::span<const SessionCommand> ModuleCommands();          // MODULE
std::span<const SessionCommand> MemoryCommands();          // MEMORY
std::span<const SessionCommand> DebugCommands();           // DEBUG
std::span<const SessionCommand> CommandLogCommands();      // COMMANDLOG
std::span<const SessionCommand> MigrateCommands();         // MIGRATE
std::span<const SessionCommand> SlowLogCommands();         // SLOWLOG
std::span<const SessionCommand> LatencyCommands();         // LATENCY
std::span<const SessionCommand> CommandCommands();         // COMMAND
std::span<const SessionCommand> ClusterCommands();         // CLUSTER, READONLY, ...
std::span<const SessionCommand> ClusterAdminCommands();    // CLUSTER MEET, ADDSLOTS, ...
std::span<const SessionCommand> ConsistencyCommands();     // WITH, CONSISTENCY, OWNERS
std::span<const SessionCommand> TransactionCommands();     // MULTI, EXEC, WATCH, ...
std::span<const SessionCommand> AclCommands();             // ACL: users
std::span<const SessionCommand> AclLogCommands();          // ACL LOG
std::span<const SessionCommand> ObjectSessionCommands();   // OBJECT HELP
std::span<const SessionCommand> RecoveryCommands();
std::span<const SessionCommand> RepairCommands();    // KINDRED REPAIR
std::span<const SessionCommand> MemberCommands();    // KINDRED LEAVE, WEIGHT, ...
std::span<const SessionCommand> HotKeyCommands();    // KINDRED HOT
std::span<const SessionCommand> ScriptCommands();    // SCRIPT
std::span<const SessionCommand> FunctionCommands();  // FUNCTION
std::span<const SessionCommand> PubsubCommands();    // SUBSCRIBE, PUBLISH, PUBSUB, ...
std::span<const SessionCommand> SentinelCommands();  // SENTINEL
std::span<const SessionCommand> SnapshotCommands();  // KINDRED SNAPSHOT, REPLCONF, SYNC
std::span<const SessionCommand> ReportCommands();    // KINDRED REPORT
std::span<const SessionCommand> TransferCommands();  // KINDRED EXPIRY, FEED
std::span<const SessionCommand> SearchCommands();    // FT.*

// All of the above, for a Server.
SessionFamilies SessionCommandFamilies();

}  // namespace kindred

#endif  // KINDRED_SERVER_COMMAND_FAMILIES_H_
