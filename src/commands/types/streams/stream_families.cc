#include "streams/stream_families.h"

namespace kindred {

std::vector<std::span<const CommandRow>> StreamFamilies() {
  return {StreamAddCommands(),     StreamEntryCommands(),   StreamReadCommands(),
          StreamGroupCommands(),   StreamPendingCommands(), StreamClaimCommands(),
          StreamInfoCommands(),    StreamDeleteCommands(),  StreamReleaseCommands(),
          StreamProducerCommands()};
}

}  // namespace kindred
