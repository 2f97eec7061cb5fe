// The members of Message that need to know all types.

#include "message/all_messages.h"

#include <array>

namespace kindred {
namespace {

struct Lifecycle {
  void (*create)(void* at);
  void (*copy)(void* to, const void* from);
  void (*move)(void* to, void* from);
  void (*destroy)(void* at);
};

template <typename M>
constexpr Lifecycle LifecycleOf() {
  static_assert(sizeof(M) <= Message::kBytesMax);
  static_assert(alignof(M) <= alignof(Message));
  return {
      [](void* at) { new (at) M(); },
      [](void* to, const void* from) { new (to) M(*std::launder(static_cast<const M*>(from))); },
      [](void* to, void* from) { new (to) M(std::move(*std::launder(static_cast<M*>(from)))); },
      [](void* at) { std::launder(static_cast<M*>(at))->~M(); },
  };
}

constexpr auto kLifecycles = [] {
  std::array<Lifecycle, kMessageTypes> by_type{};
  size_t listed = 0;
#define KINDRED_ADD(M)              \
  CHECK(kMessageType<M> == listed); \
  by_type.at(listed++) = LifecycleOf<M>();
  KINDRED_FOR_EACH_MESSAGE(KINDRED_ADD)
#undef KINDRED_ADD
  CHECK(listed == kMessageTypes);
  return by_type;
}();

}  // namespace

Message::Message() { kLifecycles[0].create(bytes_); }

Message::Message(const Message& other) : type_(other.type_) {
  kLifecycles[type_].copy(bytes_, other.bytes_);
}

Message::Message(Message&& other) noexcept : type_(other.type_) {
  kLifecycles[type_].move(bytes_, other.bytes_);
}

Message& Message::operator=(const Message& other) { return *this = Message(other); }

Message& Message::operator=(Message&& other) noexcept {
  if (this == &other) return *this;
  kLifecycles[std::exchange(type_, other.type_)].destroy(bytes_);
  kLifecycles[type_].move(bytes_, other.bytes_);
  return *this;
}

Message::~Message() { kLifecycles[type_].destroy(bytes_); }

void Message::Reset(size_t type) {
  CHECK(type < kMessageTypes);
  kLifecycles[std::exchange(type_, static_cast<uint8_t>(type))].destroy(bytes_);
  kLifecycles[type_].create(bytes_);
}

}  // namespace kindred
