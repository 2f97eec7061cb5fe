#include "state/streams.h"

#include "command/run_command.h"
#include "store/keys.h"
#include "topology/slot.h"

namespace kindred {
namespace {

// Those of stripes come before.
constexpr Stream kFirstOfCommands = kSlots;
constexpr Stream kOfPublished = 2 * kSlots;

uint32_t VnodeOf(std::string_view record_key, const Topology& topology) {
  return topology.VnodeOf(SplitRecordKey(record_key).value().slot);
}

// All of its keys are of one vnode.
Stream StreamOfCommands(const Forward& forward, const CommandTable& commands,
                        const Topology& topology) {
  for (const Forward::Command& command : forward.commands) {
    const absl::InlinedVector<std::string_view, 6> args(command.args.begin(), command.args.end());
    const KeyRange keys = KeysOf(*commands.FindFor(args), args);
    if (keys.count > 0)
      return kFirstOfCommands + topology.VnodeOf(topology.SlotOf(args[keys.first]));
  }
  return kNeverPassed;
}

}  // namespace

Stream StreamOf(const Message& request, const CommandTable& commands, const Stripes& stripes,
                const Topology& topology) {
  const Ask* ask = std::get_if<Ask>(&request);
  if (ask != nullptr && !ask->primary.has_value()) return kAnyOrder;
  if (std::holds_alternative<HistoryAsk>(request)) return kAnyOrder;
  return std::visit(
      [&]<typename M>(const M& m) -> Stream {
        if constexpr (std::is_same_v<M, Forward>) {
          return StreamOfCommands(m, commands, topology);
        } else if constexpr (std::is_same_v<M, Relayed<Forward>>) {
          return StreamOfCommands(m.message, commands, topology);
        } else if constexpr (std::is_same_v<M, Publish>) {
          return kOfPublished;
        } else if constexpr (std::is_same_v<M, Prepare>) {
          return stripes.IndexOf(m.items.at(0).vnode);
        } else if constexpr (std::is_same_v<M, Guarded> || std::is_same_v<M, Ask>) {
          return stripes.IndexOf(VnodeOf(m.items.at(0).key, topology));
        } else if constexpr (requires { m.key; }) {
          return stripes.IndexOf(VnodeOf(m.key, topology));
        } else {
          return kNeverPassed;
        }
      },
      request);
}

}  // namespace kindred
