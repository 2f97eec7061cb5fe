#include "server/command_families.h"

namespace kindred {

SessionFamilies SessionCommandFamilies() {
  return {
      ConnectionCommands(),    ClientCommands(),  ClientControlCommands(), ClientTrackingCommands(),
      ConfigCommands(),        ServerCommands(),  DurabilityCommands(),    ReplicationCommands(),
      ModuleCommands(),        MemoryCommands(),  DebugCommands(),         SlowLogCommands(),
      LatencyCommands(),       CommandCommands(), ClusterCommands(),       ClusterAdminCommands(),
      ConsistencyCommands(),   AclCommands(),     TransactionCommands(),   AclLogCommands(),
      ObjectSessionCommands(), RepairCommands(),  RecoveryCommands(),      PubsubCommands(),
      ScriptCommands(),        MemberCommands(),  FunctionCommands(),      HotKeyCommands(),
      SentinelCommands(),      ReportCommands(),  SnapshotCommands(),      CommandLogCommands(),
      MigrateCommands(),       SearchCommands(),  TransferCommands()};
}

}  // namespace kindred
