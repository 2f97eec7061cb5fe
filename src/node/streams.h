// Which requests on a link have to arrive in their order (message/pieces.h):
//
//   - all about one stripe's writes and grants (rule 5 in node/primary.h),
//   - commands for the primary of one vnode, as those of a pipeline do not wait for each other,
//   - what is published.
//
// Between these there is no order, as there is none between the links of several loops. Reads
// have none either. Nothing passes any other request.
#ifndef KINDRED_NODE_STREAMS_H_
#define KINDRED_NODE_STREAMS_H_

#include "message/message.h"
#include "message/pieces.h"

namespace kindred {

class Shared;

Stream StreamOf(const Message& request, const Shared& shared, const Topology& topology);

}  // namespace kindred

#endif  // KINDRED_NODE_STREAMS_H_
