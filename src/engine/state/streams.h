// Assigns the requests of a link to FIFO streams (message/pieces.h). There is one stream for
//
//   - the writes and grants of each stripe (rule 5 in primary/primary.h),
//   - the commands forwarded for each vnode, since a transaction's parts must stay in order,
//   - published messages.
//
// Streams may overtake each other, as the links of different loops do. Reads are unordered. Any
// other request is a barrier that nothing overtakes.
#ifndef KINDRED_STATE_STREAMS_H_
#define KINDRED_STATE_STREAMS_H_

#include "command/table.h"
#include "message/message.h"
#include "message/pieces.h"
#include "state/stripes.h"

namespace kindred {

Stream StreamOf(const Message& request, const CommandTable& commands, const Stripes& stripes,
                const Topology& topology);

}  // namespace kindred

#endif  // KINDRED_STATE_STREAMS_H_
