#include "system/socket_owner.h"

#include <linux/inet_diag.h>
#include <linux/netlink.h>
#include <linux/sock_diag.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>
#include <unistd.h>

#include <cstdint>
#include <cstring>

namespace kindred {
namespace {

template <typename Body>
struct NetlinkMessage {
  nlmsghdr header;
  Body body;
};

void CopyEndpoint(const sockaddr_storage& from, uint32_t* address, uint16_t* port) {
  if (from.ss_family == AF_INET) {
    const auto* v4 = reinterpret_cast<const sockaddr_in*>(&from);
    std::memcpy(address, &v4->sin_addr, sizeof(v4->sin_addr));
    *port = v4->sin_port;
  } else {
    const auto* v6 = reinterpret_cast<const sockaddr_in6*>(&from);
    std::memcpy(address, &v6->sin6_addr, sizeof(v6->sin6_addr));
    *port = v6->sin6_port;
  }
}

std::optional<inet_diag_msg> FindSocket(const sockaddr_storage& source,
                                        const sockaddr_storage& destination) {
  NetlinkMessage<inet_diag_req_v2> request{};
  request.header.nlmsg_len = sizeof(request);
  request.header.nlmsg_type = SOCK_DIAG_BY_FAMILY;
  request.header.nlmsg_flags = NLM_F_REQUEST;
  request.body.sdiag_family = static_cast<uint8_t>(source.ss_family);
  request.body.sdiag_protocol = IPPROTO_TCP;
  inet_diag_sockid& id = request.body.id;
  CopyEndpoint(source, id.idiag_src, &id.idiag_sport);
  CopyEndpoint(destination, id.idiag_dst, &id.idiag_dport);
  id.idiag_cookie[0] = id.idiag_cookie[1] = INET_DIAG_NOCOOKIE;

  const int kernel = socket(AF_NETLINK, SOCK_DGRAM | SOCK_CLOEXEC, NETLINK_SOCK_DIAG);
  if (kernel < 0) return std::nullopt;
  // The reply is queued before send returns. The attributes that follow its body are cut off.
  NetlinkMessage<inet_diag_msg> reply{};
  const bool is_answered = send(kernel, &request, sizeof(request), 0) == sizeof(request) &&
                           recv(kernel, &reply, sizeof(reply), MSG_DONTWAIT) == sizeof(reply);
  close(kernel);
  if (!is_answered || reply.header.nlmsg_type != SOCK_DIAG_BY_FAMILY) return std::nullopt;
  return reply.body;
}

}  // namespace

std::optional<uid_t> OwnerOfOtherEnd(int connection) {
  sockaddr_storage ours{}, theirs{};
  socklen_t our_size = sizeof(ours), their_size = sizeof(theirs);
  if (getsockname(connection, reinterpret_cast<sockaddr*>(&ours), &our_size) != 0 ||
      getpeername(connection, reinterpret_cast<sockaddr*>(&theirs), &their_size) != 0) {
    return std::nullopt;
  }
  const std::optional<inet_diag_msg> found = FindSocket(theirs, ours);
  // The kernel reports a socket that no process holds as root's. In the place of one that is gone
  // it reports whatever listens on its port.
  if (!found || found->idiag_state != TCP_ESTABLISHED || found->idiag_inode == 0) {
    return std::nullopt;
  }
  return found->idiag_uid;
}

}  // namespace kindred
