// What a handler is told of the node that it runs on.
#ifndef KINDRED_NODE_CALL_OF_H_
#define KINDRED_NODE_CALL_OF_H_

#include "command/row.h"
#include "node/operation.h"
#include "node/room.h"
#include "node/shared.h"

namespace kindred {

inline Call CallOf(Shared& shared, uint8_t db, Lookups* lookups, const Turn& turn) {
  Call call;
  call.now_ms = turn.time_ms;
  call.db = db;
  call.value_bytes_max = shared.settings().value_bytes_max;
  call.topology = &turn.view->topology();
  call.lookups = lookups;
  call.epoch_ms = shared.set_back_ms();
  call.is_full =
      shared.eviction().room() == Eviction::Room::kNone && RoomNow(shared) == Eviction::Room::kNone;
  return call;
}

}  // namespace kindred

#endif  // KINDRED_NODE_CALL_OF_H_
