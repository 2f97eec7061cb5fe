#include "request/document_command.h"

#include <string>

#include "base/bytes.h"
#include "collection/command_keys.h"
#include "hashes/hash.h"
#include "tree/tree_stop.h"

namespace kindred {

namespace {

void WriteHashFields(Hash hash, Args names, ByteWriter& out) {
  const auto write = [&out](const Hash::Field& field) {
    out.Bytes(field.name);
    out.Bytes(field.value);
    out.Varint(field.expires_ms);
  };
  const bool tells_all = names.empty() || hash.ranks() <= Hash::kListpackFieldsMax;
  out.U8(tells_all ? 0 : 1);
  if (tells_all) return hash.ForEach(write);
  ForEachElement(names.size(), [&](size_t i) {
    if (const auto field = hash.Find(names[i])) write(*field);
  });
}

void TellDocument(CommandKeys& keys, Args args, ReplyWriter& reply) {
  const ValueView* const value = keys[0].value();
  if (value == nullptr || (value->kind != Kind::kHash && value->kind != Kind::kJson))
    return reply.Nil();
  std::string bytes;
  bytes.reserve(value->payload.size());
  ByteWriter out(&bytes);
  out.U8(static_cast<uint8_t>(value->kind));
  out.Varint(value->expires_ms);
  if (value->kind == Kind::kJson) {
    out.Raw(value->payload);
  } else {
    WriteHashFields(Hash(*keys[0].Find(Kind::kHash), keys.call().now_ms), args.subspan(2), out);
  }
  reply.Bulk(bytes);
}

constexpr CommandRow kDocumentRow = {.name = "_document",
                                     .arity = -2,
                                     .flags = kFlagReadonly | kFlagCollection,
                                     .keys = kFirstKey,
                                     .key_use = kKeyReadOnly | kKeyAccess,
                                     .kind = RowKind::kRead,
                                     .run = Run<TellDocument>};

}  // namespace

const CommandRow& DocumentRow() { return kDocumentRow; }

}  // namespace kindred
