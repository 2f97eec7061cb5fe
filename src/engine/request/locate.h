// Maps keys and commands to their slots and vnodes in a topology. Pure functions.
#ifndef KINDRED_REQUEST_LOCATE_H_
#define KINDRED_REQUEST_LOCATE_H_

#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <string_view>

#include "request/commands.h"
#include "request/request.h"
#include "topology/topology.h"

namespace kindred {

// Makes the record key, and returns the vnode.
uint32_t LocateKey(const Topology& topology, std::string_view key, uint8_t db,
                   std::string* record_key);

std::shared_ptr<Commands> LocateCommands(const Topology& topology,
                                         std::span<const Request::Command> commands,
                                         std::span<const Request::Watch> watches, bool multi,
                                         int protocol, std::string decision = {});
// One that comes by itself.
std::shared_ptr<const Commands> LocateCommand(const Topology& topology,
                                              const Request::Command& command, int protocol = 2);
// The same on the key of a record, with one more argument unless that is empty.
std::shared_ptr<const Commands> CommandOnRecord(const Topology& topology, const CommandRow& row,
                                                std::string_view record_key,
                                                std::string_view argument = {});

}  // namespace kindred

#endif  // KINDRED_REQUEST_LOCATE_H_
