#include "message/message_codec.h"

#include <utility>
#include <variant>

#include "message/field_codec.h"
#include "message/message_fields.h"

namespace kindred {
namespace {

constexpr size_t kTypes = std::variant_size_v<AnyMessage>;
constexpr uint8_t kExtendedBit = 0x80;
static_assert(kTypes <= kExtendedBit, "a message's type is seven bits");

void AllFields(auto& io, auto& message, bool is_extended) {
  Fields(io, message);
  if constexpr (requires { Extension(io, message); }) {
    if (is_extended) Extension(io, message);
  }
}

// Fills `message` with the alternative of number `type`; nothing if there is none of that number.
template <size_t... kIndexes>
bool ReadAs(size_t type, FieldReader& in, Message* message, std::index_sequence<kIndexes...>) {
  const bool is_extended = (type & kExtendedBit) != 0;
  const auto read = [&](auto& alternative) {
    AllFields(in, alternative, is_extended);
    return in.ok() && is_extended == HasExtension(alternative);
  };
  return ((type % kExtendedBit == kIndexes && read(message->emplace<kIndexes>())) || ...);
}

}  // namespace

void EncodeMessage(const Message& message, std::string* out) {
  const auto write = [&](const auto& alternative) {
    const bool is_extended = HasExtension(alternative);
    ByteWriter(out).U8(static_cast<uint8_t>(message.index() + (is_extended ? kExtendedBit : 0)));
    FieldWriter writer(out);
    AllFields(writer, alternative, is_extended);
  };
  std::visit(write, message);
}

bool DecodeMessage(ByteReader& reader, Message* message) {
  const uint8_t type = reader.U8();
  if (!reader.ok()) return false;
  FieldReader in(reader);
  return ReadAs(type, in, message, std::make_index_sequence<kTypes>());
}

}  // namespace kindred
