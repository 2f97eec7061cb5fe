// A message between nodes, of any type. The types are plain structs in the headers *_messages.h. A
// source includes only those that it uses; message/all_messages.h is for the few that handle all.
// Byte forms are in message_codec.h, and docs/internals/extending.md says how to add a type.
//
// Requests travel on the link that the sender opened. Answers come back on the same link and carry
// the id of their request. Only Lease travels on the answering node's own link.
//
// Keys are record keys (store/keys.h). Times are hybrid clock times (base/hybrid_clock.h) unless
// they end in _ms. A request to a replica names the epoch of its replica set (quorum/replica_set.h)
// as `of_epoch`, and anti-entropy names the epoch of the whole topology as `at_epoch`. A node does
// not answer a request of another epoch, or from a node that is no longer a member.
#ifndef KINDRED_MESSAGE_MESSAGE_H_
#define KINDRED_MESSAGE_MESSAGE_H_

#include <cstddef>
#include <cstdint>
#include <new>
#include <type_traits>
#include <utility>

#include "base/check.h"

namespace kindred {

// The number of a type on the wire, which never changes; -1 for what is no message.
template <typename M>
inline constexpr int kMessageType = -1;
#define KINDRED_MESSAGE_TYPE(M, number) \
  template <>                           \
  inline constexpr int kMessageType<M> = (number)

template <typename M>
concept IsMessage = (kMessageType<std::remove_cvref_t<M>> >= 0);

// A tagged union that holds its value in place. Unlike a std::variant it does not name its
// alternatives, so a source compiles only those that it uses.
class Message {
 public:
  // The size of the largest type.
  static constexpr size_t kBytesMax = 384;

  // An empty message of type 0.
  Message();
  template <IsMessage M>
  Message(M&& value)  // NOLINT(bugprone-forwarding-reference-overload): a Message is no IsMessage
      : type_(kMessageType<std::remove_cvref_t<M>>) {
    new (bytes_) std::remove_cvref_t<M>(std::forward<M>(value));
  }
  Message(const Message& other);
  Message(Message&& other) noexcept;
  Message& operator=(const Message& other);
  Message& operator=(Message&& other) noexcept;
  ~Message();

  // Makes it an empty message of that type. REQUIRES: type < kMessageTypes
  void Reset(size_t type);

  size_t type() const { return type_; }

  // Whether it has one of these types.
  template <IsMessage... Ms>
  bool Is() const {
    return ((type_ == kMessageType<Ms>) || ...);
  }

  // Null if it has another type.
  template <IsMessage M>
  M* GetIf() {
    return Is<M>() ? std::launder(reinterpret_cast<M*>(bytes_)) : nullptr;
  }
  template <IsMessage M>
  const M* GetIf() const {
    return Is<M>() ? std::launder(reinterpret_cast<const M*>(bytes_)) : nullptr;
  }

  // REQUIRES: Is<M>()
  template <IsMessage M>
  M& Get() {
    CHECK(Is<M>());
    return *GetIf<M>();
  }
  template <IsMessage M>
  const M& Get() const {
    CHECK(Is<M>());
    return *GetIf<M>();
  }

 private:
  uint8_t type_ = 0;
  alignas(uint64_t) std::byte bytes_[kBytesMax];
};

}  // namespace kindred

#endif  // KINDRED_MESSAGE_MESSAGE_H_
