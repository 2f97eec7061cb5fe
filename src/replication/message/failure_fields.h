// The fields of failures (message/field_codec.h).
#ifndef KINDRED_MESSAGE_FAILURE_FIELDS_H_
#define KINDRED_MESSAGE_FAILURE_FIELDS_H_

#include "base/failure.h"
#include "message/field_codec.h"
#include "message/topology_messages.h"

namespace kindred {

void Fields(auto& io, Is<Failure> auto& failure) {
  io.Choice("reason", failure.reason, FailureReason::kLast);
  io.Number("got", failure.got);
  io.Number("need", failure.need);
  io.Flag("spans-sites", failure.spans_sites);
  io.Count("epoch", failure.epoch);
}

void Fields(auto& io, Is<ChangeFailure> auto& failure) {
  io.Text("why", failure.why);
  io.Flag("transient", failure.is_transient);
  io.Flag("unknown", failure.is_unknown);
}

void Fields(auto& io, Is<ChangeFailed> auto& failed) {
  io.Id(failed.id);
  io.Group("", failed.failure);
}

}  // namespace kindred

#endif  // KINDRED_MESSAGE_FAILURE_FIELDS_H_
