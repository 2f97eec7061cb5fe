#include "hashes/hash_rows.h"

namespace kindred {
namespace {

std::optional<Hash> HashIn(Collection* collection, const Call& call) {
  if (collection == nullptr) return std::nullopt;
  return Hash(*collection, call.now_ms);
}

}  // namespace

std::optional<Hash> ReadHash(CommandKeys& keys) {
  return HashIn(keys[0].Read(Kind::kHash), keys.call());
}

std::optional<Hash> FindHash(CommandKeys& keys) {
  return HashIn(keys[0].Find(Kind::kHash), keys.call());
}

Hash FindOrCreateHash(CommandKeys& keys) {
  return Hash(keys[0].FindOrCreate(Kind::kHash), keys.call().now_ms);
}

std::optional<Hash::Field> FindField(std::optional<Hash>& hash, std::string_view name) {
  return hash.has_value() ? hash->Find(name) : std::nullopt;
}

void ReplyWithField(const std::optional<Hash::Field>& field, ReplyWriter& reply) {
  field.has_value() ? reply.Bulk(field->value) : reply.Nil();
}

}  // namespace kindred
