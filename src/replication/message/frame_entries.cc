#include "message/frame_entries.h"

#include "message/message_fields.h"

namespace kindred {

namespace {

// The change is apart, as a patch may take its place.
void FramedFields(auto& io, auto& item, auto& change) {
  io.Key("", item.key);
  io.Object("", item.base);
  io.Group("", item.dot);
  io.Object("", change);
  io.List("", item.kept, kAsObject);
  io.Id(item.flushed);
  io.Flag("", item.renamed);
  io.Id(item.written);
}

void FramedFields(auto& io, Is<Forwarded> auto& reply) {
  io.Id(reply.id);
  io.Text("", reply.reply);
  io.Group("", reply.lookups);
  io.Id(reply.clock);
  io.Flag("", reply.is_recorded);
}

void ReadWrite(ByteReader& in, Guarded* write) {
  FieldReader fields(in);
  const uint64_t count = in.Varint();
  if (count != write->items.size()) write->items.clear();
  for (size_t i = 0; i < count && in.ok(); ++i) {
    Guarded::Item& item = i < write->items.size() ? write->items[i] : write->items.emplace_back();
    FramedFields(fields, item, item.change);
  }
  fields.List("", write->concluded, kAsDot);
  fields.Key("", write->decision);
}

void AddEntriesOf(const ForwardFrame& frame, std::vector<Message>* messages) {
  std::vector<std::string_view> args;
  for (ByteReader in(frame.entries); const auto command = ReadCommand(in, &args);) {
    if (messages->size() == kFrameEntriesMax) return;
    Forward forward;
    forward.id = EntryId(frame.id, messages->size());
    forward.deadline_in_ms = frame.deadline_in_ms;
    forward.attempt = AttemptOf(frame.first, messages->size());
    forward.once.sent = forward.attempt.since;
    forward.protocol = command->protocol;
    forward.write_level = command->level == CommandEntry::kQuorum ? "QUORUM"
                          : command->level == CommandEntry::kAll  ? "ALL"
                                                                  : std::to_string(command->level);
    forward.strict = command->strict;
    forward.commands.push_back({command->db, {args.begin(), args.end()}});
    forward.writer = command->writer;
    messages->emplace_back(std::move(forward));
  }
}

void AddEntriesOf(const ReplyFrame& frame, std::vector<Message>* messages) {
  for (ByteReader in(frame.entries); const auto reply = ReadReply(in);)
    messages->emplace_back(*reply);
}

void AddEntriesOf(const WriteFrame& frame, std::vector<Message>* messages) {
  std::vector<Guarded> room;
  ByteReader history(frame.history);
  for (Guarded& write : ReadWrites(frame, &room)) {
    write.history = history.Bytes();
    messages->emplace_back(std::move(write));
  }
}

void AddEntriesOf(const AskFrame& frame, std::vector<Message>* messages) {
  for (std::string_view key : AskedKeys(frame))
    messages->emplace_back(AskOfEntry(frame, messages->size(), key));
}

void AddEntriesOf(const TellFrame& frame, std::vector<Message>* messages) {
  Tell::Item item;
  for (ByteReader in(frame.entries); const auto index = ReadTell(in, &item);)
    messages->emplace_back(TellOfEntry(frame, *index, item));
}

void AddEntriesOf(const AckFrame& frame, std::vector<Message>* messages) {
  for (size_t i = 0; i < frame.taken.size(); ++i) {
    if (frame.taken[i] == AckFrame::kNotTaken) continue;
    Ack ack{.id = EntryId(frame.id, i), .heard = frame.heard};
    if (frame.taken[i] == AckFrame::kTaken) ack.standing = frame.standing;
    messages->emplace_back(ack);
  }
  messages->insert(messages->end(), frame.refused.begin(), frame.refused.end());
}

}  // namespace

void AppendCommand(const CommandEntry& command, std::string* entries) {
  ByteWriter out(entries);
  out.U8(command.db);
  out.U8(command.protocol);
  out.U8(command.level);
  out.U8(command.strict ? 1 : 0);
  out.Varint(command.writer);
  out.Varint(command.reply_bytes_max + 1);
  out.Varint(command.args.size());
  for (std::string_view arg : command.args) out.Bytes(arg);
}

std::optional<CommandEntry> ReadCommand(ByteReader& in, std::vector<std::string_view>* args) {
  CommandEntry command{in.U8(), in.U8(), in.U8(), in.U8() != 0, in.Varint(), in.Varint() - 1};
  const uint64_t count = in.Varint();
  if (count == 0 || count > kFramedBytesMax || command.protocol < 2 || command.protocol > 3)
    return {};
  args->resize(count);
  for (std::string_view& arg : *args) arg = in.Bytes();
  command.args = *args;
  return in.ok() ? std::optional(command) : std::nullopt;
}

void AppendReply(const Forwarded& reply, std::string* entries) {
  FieldWriter fields(entries);
  FramedFields(fields, reply);
}

std::optional<Forwarded> ReadReply(ByteReader& in) {
  FieldReader fields(in);
  Forwarded reply;
  FramedFields(fields, reply);
  return in.ok() ? std::optional(std::move(reply)) : std::nullopt;
}

void AppendWrite(size_t index, const Guarded& write, std::span<const Change> patches,
                 std::string* entries) {
  FieldWriter fields(entries);
  fields.Id(index);
  fields.Id(write.items.size());
  for (size_t i = 0; i < write.items.size(); ++i)
    FramedFields(fields, write.items[i], patches.empty() ? write.items[i].change : patches[i]);
  fields.List("", write.concluded, kAsDot);
  fields.Key("", write.decision);
}

std::span<Guarded> ReadWrites(const WriteFrame& frame, std::vector<Guarded>* room) {
  ByteReader in(frame.entries), history(frame.history);
  size_t count = 0;
  for (uint64_t next = 0; in.remaining() > 0; ++count) {
    const uint64_t index = in.Varint();
    if (index < std::exchange(next, index + 1) || index >= kFrameEntriesMax) return {};
    Guarded& write = count < room->size() ? (*room)[count] : room->emplace_back();
    write.id = EntryId(frame.id, index);
    write.of_epoch = frame.of_epoch;
    write.standing = frame.standing;
    write.to_reader = frame.to_reader;
    ReadWrite(in, &write);
    history.Bytes();
  }
  return {room->data(), in.ok() && history.AtEnd() ? count : 0};
}

std::vector<std::string_view> AskedKeys(const AskFrame& frame) {
  std::vector<std::string_view> keys;
  keys.reserve(std::min(frame.entries.size() / 8, kFrameEntriesMax));
  ByteReader in(frame.entries);
  while (in.remaining() > 0 && keys.size() < kFrameEntriesMax) keys.push_back(in.Bytes());
  if (!in.AtEnd()) keys.clear();
  return keys;
}

Ask AskOfEntry(const AskFrame& frame, size_t index, std::string_view key) {
  Ask ask;
  ask.id = EntryId(frame.id, index);
  ask.of_epoch = frame.of_epoch;
  ask.takes_leased = true;
  ask.items.push_back({std::string(key), {}});
  return ask;
}

void AppendTell(size_t index, const Record& record, uint8_t db, uint64_t flushed,
                std::string* entries) {
  ByteWriter out(entries);
  out.Varint(index);
  out.U8(db);
  out.Varint(flushed);
  record.Encode(out);
}

std::optional<size_t> ReadTell(ByteReader& in, Tell::Item* item) {
  FieldReader fields(in);
  const uint64_t index = in.Varint();
  item->db = in.U8();
  item->flushed = in.Varint();
  fields.Object("", item->record);
  return in.ok() && index < kFrameEntriesMax ? std::optional(index) : std::nullopt;
}

Tell TellOfEntry(const TellFrame& frame, size_t index, Tell::Item item) {
  Tell tell;
  tell.id = EntryId(frame.id, index);
  tell.items.push_back(std::move(item));
  tell.is_leased = true;
  return tell;
}

std::vector<Message> Unframe(const Message& message) {
  std::vector<Message> messages;
  if (const auto* frame = message.GetIf<ForwardFrame>()) AddEntriesOf(*frame, &messages);
  if (const auto* frame = message.GetIf<ReplyFrame>()) AddEntriesOf(*frame, &messages);
  if (const auto* frame = message.GetIf<WriteFrame>()) AddEntriesOf(*frame, &messages);
  if (const auto* frame = message.GetIf<AckFrame>()) AddEntriesOf(*frame, &messages);
  if (const auto* frame = message.GetIf<AskFrame>()) AddEntriesOf(*frame, &messages);
  if (const auto* frame = message.GetIf<TellFrame>()) AddEntriesOf(*frame, &messages);
  if (const auto* frame = message.GetIf<VerdictFrame>())
    messages.assign(frame->shares.begin(), frame->shares.end());
  return messages;
}

}  // namespace kindred
