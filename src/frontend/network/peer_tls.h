// Whether the links between nodes use TLS (tls-cluster).
//
// With `auto`, a node that has TLS for clients dials by TLS first and without it second, and
// accepts both kinds of link. That ends for good, and is stored, once the upgrade is finalized and
// all members have linked by TLS. A finalized node that is a cluster by itself is such a case.
//
// Until then a plain link needs a reason: one of the two nodes has no TLS, or their certificates do
// not serve and they belong to a cluster that is running already. A broken connection is none, and
// so the nodes of a new cluster never link in clear.
//
// Any thread.
#ifndef KINDRED_NETWORK_PEER_TLS_H_
#define KINDRED_NETWORK_PEER_TLS_H_

#include <atomic>
#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <string_view>

#include "absl/status/status.h"
#include "base/mutex.h"
#include "config/config.h"
#include "config/host.h"
#include "message/handshake_messages.h"
#include "network/tls_context.h"

namespace kindred {

class ClusterState;
class ClusterView;
class Store;

// In the refusal of a plain link.
inline constexpr std::string_view kLinksOnlyByTls = "links only by TLS";

// What a dialer tells of itself, from peer protocol 32 on. It is the first byte of its nonce, which
// the proofs cover, and which earlier releases take for a random one.
struct TlsClaim {
  bool speaks_tls = false;
  bool requires_tls = false;
  bool is_member = false;      // of a cluster of several nodes
  bool is_distrusted = false;  // its attempt by TLS has ended with an error of TLS

  std::string NewNonce() const;
  static TlsClaim Of(const LinkHello& hello);
};

// Fails if the node has stored that its cluster requires TLS, and is now started without it. With
// `tls-cluster no`, or without other members, it forgets that instead. Blocks on the disk.
absl::Status CheckStoredTlsRequirement(const Config& config, Store& store, size_t members);

class PeerTls {
 public:
  // The references outlive it. `seeks`: the node is looking for a cluster. Blocks on the disk.
  PeerTls(TlsSettings::Peers mode, const TlsContext& context, Store& store, ClusterState& cluster,
          bool seeks);

  const TlsContext& context() const { return context_; }
  bool speaks_tls() const { return mode_ != TlsSettings::Peers::kPlain; }
  bool only_speaks_tls() const { return mode_ == TlsSettings::Peers::kOnlyTls; }
  bool requires_tls() const { return only_speaks_tls() || is_required_.load(); }
  TlsClaim claim() const;

  // Empty if a plain link may begin; and if it may open, now that the dialer has proven its hello.
  std::string WhyNoPlainLink();
  std::string WhyNoPlainLink(const LinkHello& hello);

  // A link has opened. `trouble`: why it could not by TLS, if both nodes have that.
  void OnDialed(const std::string& node_id, bool by_tls, const std::string& trouble);
  void OnAccepted(const LinkHello& hello, bool by_tls);
  // The search has ended without a cluster to join.
  void OnOwnCluster();
  // Follows the members and the data format. To be called now and then.
  void Review();

  PeerTlsFacts facts() const;

 private:
  enum class Link : uint8_t { kNone, kPlain, kTls };
  // By its latest links.
  struct KnownPeer {
    Link dialed = Link::kNone;
    Link accepted = Link::kNone;
    std::string trouble;  // of the dialed one
    TlsClaim claim;       // on the accepted one
  };

  bool HaveMembersLinkedByTlsLocked(const ClusterView& view) const REQUIRES(mutex_);
  std::string TroubleLocked(const ClusterView& view) const REQUIRES(mutex_);

  const TlsSettings::Peers mode_;
  const TlsContext& context_;
  Store& store_;
  ClusterState& cluster_;
  std::atomic<bool> is_required_{false};  // never false again

  mutable Mutex mutex_;
  bool seeks_ GUARDED_BY(mutex_);
  bool is_stored_ GUARDED_BY(mutex_) = false;
  std::map<std::string, KnownPeer> peers_ GUARDED_BY(mutex_);  // by id
  std::string told_trouble_ GUARDED_BY(mutex_);                // to the log
};

}  // namespace kindred

#endif  // KINDRED_NETWORK_PEER_TLS_H_
