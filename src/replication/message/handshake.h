#ifndef KINDRED_MESSAGE_HANDSHAKE_H_
#define KINDRED_MESSAGE_HANDSHAKE_H_

// The handshake of a link between two nodes, with mutual challenge-response authentication. Each
// side is a state machine without I/O: it consumes received bytes, appends bytes to send, and
// reports its state.
//
//   dialer                                             accepter
//     | hello: cluster, itself, actor, lane, nonce ------> |
//     | <--------- welcome: its id, nonce, accepter's proof |
//     | proof: dialer's proof ----------------------------> |  ready
//     | <-------------------------------------------confirm |
//   ready
//
// Either side may send `refusal` instead, with a reason for the log, and close. A link is refused
// if the protocol versions are incompatible, if the cluster ids or secrets differ, or if a node has
// dialed itself or an unexpected node. The secret is never sent. A proof is an HMAC, keyed by the
// secret, of the sender's role and the transcript, which includes both nonces. So it cannot be
// replayed on another link or reflected. Without a secret, proofs are empty.
//
// `proof` and `confirm` also carry the history of each side's disk (message/link_vetter.h). The
// HMAC covers it, because it can make a node discard its data.
//
// Owned by the loop that owns the link. The nonces come from the caller, and must be random.

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>

#include "message/handshake_messages.h"
#include "message/link_vetter.h"
#include "message/message_codec.h"
#include "topology/topology.h"

namespace kindred {

// HMAC-SHA256: 32 bytes.
using Hmac = std::function<std::string(std::string_view key, std::string_view text)>;

// What is the same for all links of a node.
struct HandshakeSettings {
  std::string cluster_id;  // 32 hex digits; empty while the node does not know it
  NodeInfo self;
  uint64_t actor = 0;            // this life of the node
  std::string secret;            // empty: the cluster has none
  std::string secondary_secret;  // also accepted, during a rotation; never used for a proof
  Hmac hmac;                     // used only where there is a secret
  uint16_t version = kHandshakeVersion;
  uint8_t message_version = kMessageVersion;
  uint8_t oldest_message_version = kOldestMessageVersion;  // of the other side
  LinkVetter* vetter = nullptr;  // outlives all links; null: any history will do
};

// In the refusal of a node that has dialed itself.
inline constexpr std::string_view kDialedItself = "a node has dialed itself";

enum class HandshakeState {
  kOpening,
  kReady,    // frames may be sent
  kRefused,  // send what was appended, then close
};

// What both sides have in common.
class Handshake {
 public:
  HandshakeState state() const { return state_; }

  // Why the link was refused, by us or by the other side: a sentence without a full stop.
  const std::string& refusal() const { return refusal_; }

  // The message version of the other side. REQUIRES: state() is kReady
  uint8_t peer_version() const { return peer_version_; }

  // Bytes that came behind the other side's last word: the beginning of its frames.
  // REQUIRES: state() is kReady
  std::string TakeRest();

 protected:
  Handshake(HandshakeSettings settings, std::string nonce);
  ~Handshake() = default;

  // The body of what the other side says next. Nothing if it has not arrived, or if it ends the
  // handshake: a refusal, another version, no node at all.
  std::optional<std::string> Hear(LinkSaying expected, std::string* out);
  void Say(LinkSaying type, std::string_view body, std::string* out) const;
  void Refuse(std::string sentence, std::string* out);

  // False, and refused, if the other side is too old.
  bool TakeVersion(std::string_view nonce, std::string* out);

  LinkHistory HistoryFor(std::string_view node_id) const;
  // See LinkVetter::Admit.
  std::string Admit(std::string_view node_id, const LinkHistory& history) const;
  // Open, unless there is a sentence against it.
  void Conclude(std::string refusal);

  // Adds to what the proofs cover.
  void Remember(std::string_view body);
  // Empty without a secret.
  std::string ProofOf(std::string_view role) const;
  // Nothing if the other side has proven, in `role`, what it has to; else why it has not.
  std::optional<std::string> Doubt(std::string_view role, std::string_view proof) const;

  const HandshakeSettings settings_;
  const std::string nonce_;
  LinkListener listener_;
  HandshakeState state_ = HandshakeState::kOpening;

 private:
  std::string ProofBy(std::string_view secret, std::string_view role) const;

  std::string transcript_;  // what the proofs cover
  std::string refusal_;
  uint8_t peer_version_ = 0;
};

class DialerHandshake : public Handshake {
 public:
  struct Link {
    uint32_t lane = 0;
    uint32_t lanes = 1;
    std::string node_id;  // who is expected at the address; empty: whoever is there
  };

  // REQUIRES: nonce.size() == kNonceBytes
  DialerHandshake(HandshakeSettings settings, Link link, std::string nonce);

  // Appends the hello; called once, when the connection is there.
  void Start(std::string* out);
  HandshakeState OnBytes(std::string_view bytes, std::string* out);

  // Who is at the other end. REQUIRES: state() is kReady
  const std::string& peer_id() const { return peer_id_; }

 private:
  void OnWelcome(std::string_view body, std::string* out);
  void OnConfirm(std::string_view body, std::string* out);

  const Link link_;
  bool welcomed_ = false;
  std::string peer_id_;
};

class AccepterHandshake : public Handshake {
 public:
  // REQUIRES: nonce.size() == kNonceBytes
  AccepterHandshake(HandshakeSettings settings, std::string nonce);

  HandshakeState OnBytes(std::string_view bytes, std::string* out);

  // Who dialed. REQUIRES: state() is kReady; before that nothing of it has been proven
  const LinkHello& peer() const { return hello_; }
  // The dialer, unproven, if it has hung up because it expected another node here. Else null.
  const NodeInfo* caller() const;

 private:
  void OnHello(std::string_view body, std::string* out);
  void OnProof(std::string_view body, std::string* out);

  bool greeted_ = false;
  LinkHello hello_;
};

}  // namespace kindred

#endif  // KINDRED_MESSAGE_HANDSHAKE_H_
