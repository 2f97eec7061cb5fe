// The rows of this folder's commands, for families/families.h. Constant data; any thread.
#ifndef KINDRED_STREAMS_STREAM_FAMILIES_H_
#define KINDRED_STREAMS_STREAM_FAMILIES_H_

#include <span>
#include <vector>

#include "command/row.h"

namespace kindred {

std::span<const CommandRow> StreamAddCommands();
std::span<const CommandRow> StreamEntryCommands();
std::span<const CommandRow> StreamDeleteCommands();
std::span<const CommandRow> StreamReadCommands();
std::span<const CommandRow> StreamGroupCommands();
std::span<const CommandRow> StreamPendingCommands();
std::span<const CommandRow> StreamClaimCommands();
std::span<const CommandRow> StreamInfoCommands();
std::span<const CommandRow> StreamReleaseCommands();
std::span<const CommandRow> StreamProducerCommands();

// All of them.
std::vector<std::span<const CommandRow>> StreamFamilies();

}  // namespace kindred

#endif  // KINDRED_STREAMS_STREAM_FAMILIES_H_
