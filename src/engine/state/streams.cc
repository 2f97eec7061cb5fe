#include "state/streams.h"

#include "command/run_command.h"
#include "message/frame_messages.h"
#include "request/part.h"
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

// All of its keys are of one vnode, unless it is a part.
Stream StreamOfCommands(const Forward& forward, const CommandTable& commands,
                        const Topology& topology) {
  for (const Forward::Command& command : forward.commands) {
    if (command.args.front() == kPartCommand) break;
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
  const auto of_key = [&](std::string_view key) { return stripes.IndexOf(VnodeOf(key, topology)); };
  if (const auto* m = request.GetIf<Ask>())
    return m->primary.has_value() ? of_key(m->items.at(0).key) : kAnyOrder;
  if (const auto* m = request.GetIf<Forward>()) return StreamOfCommands(*m, commands, topology);
  if (const auto* m = request.GetIf<Relayed<Forward>>())
    return StreamOfCommands(m->message, commands, topology);
  if (const auto* m = request.GetIf<Guarded>()) return of_key(m->items.at(0).key);
  if (const auto* m = request.GetIf<Prepare>()) return stripes.IndexOf(m->items.at(0).vnode);
  if (const auto* m = request.GetIf<Replicate>()) return of_key(m->key);
  if (const auto* m = request.GetIf<Hint>()) return of_key(m->key);
  if (const auto* m = request.GetIf<GroupDecided>()) return of_key(m->key);
  if (const auto* m = request.GetIf<GroupAsk>()) return of_key(m->key);
  if (request.Is<HistoryAsk, AskFrame>()) return kAnyOrder;
  return request.Is<Publish>() ? kOfPublished : kNeverPassed;
}

}  // namespace kindred
