// Which requests on a link have to arrive in their order (message/pieces.h):
//
//   - all about one stripe's writes and grants (rule 5 in primary/primary.h),
//   - commands for the primary of one vnode, as a transaction's parts follow each other,
//   - what is published.
//
// Between these there is no order, as there is none between the links of several loops. Reads
// have none either. Nothing passes any other request.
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
