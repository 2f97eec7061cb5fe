// The fields of frames; part of message/message_fields.h.
#ifndef KINDRED_MESSAGE_FRAME_FIELDS_H_
#define KINDRED_MESSAGE_FRAME_FIELDS_H_

#include "message/field_codec.h"
#include "message/frame_messages.h"

namespace kindred {

void Fields(auto& io, Is<ForwardFrame> auto& frame) {
  io.Id(frame.id);
  io.Group("first", frame.first);
  io.Number("deadline-ms", frame.deadline_in_ms);
  io.Blob("entries", frame.entries);
}

void Fields(auto& io, Is<ReplyFrame> auto& frame) { io.Blob("entries", frame.entries); }

void Fields(auto& io, Is<WriteFrame> auto& frame) {
  io.Id(frame.id);
  io.Id(frame.of_epoch);
  io.Group("", frame.standing);
  io.Flag("to-reader", frame.to_reader);
  io.Blob("entries", frame.entries);
  io.Blob("history", frame.history);
}

void Fields(auto& io, Is<VerdictFrame> auto& frame) { io.List("shares", frame.shares, kAsFields); }

void Fields(auto& io, Is<AskFrame> auto& frame) {
  io.Id(frame.id);
  io.Id(frame.of_epoch);
  io.Blob("entries", frame.entries);
}

void Fields(auto& io, Is<TellFrame> auto& frame) {
  io.Id(frame.id);
  io.Blob("entries", frame.entries);
}

void Fields(auto& io, Is<AckFrame> auto& frame) {
  io.Id(frame.id);
  io.Blob("taken", frame.taken);
  io.List("refused", frame.refused, kAsFields);
  io.Maybe("", frame.standing, kAsFields);
  io.Flag("heard", frame.heard);
}

}  // namespace kindred

#endif  // KINDRED_MESSAGE_FRAME_FIELDS_H_
