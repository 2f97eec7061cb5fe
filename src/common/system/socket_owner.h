#ifndef KINDRED_SYSTEM_SOCKET_OWNER_H_
#define KINDRED_SYSTEM_SOCKET_OWNER_H_

// What SO_PEERCRED tells of a Unix socket, for a TCP connection within this machine. The kernel is
// asked by sock_diag(7), which needs no privilege and does not block.
//
// Any thread.

#include <sys/types.h>

#include <optional>

namespace kindred {

// The Unix user who holds the other end of `connection`. Nothing if that end is on another machine,
// is not accepted yet or is closed, or if the kernel does not say.
std::optional<uid_t> OwnerOfOtherEnd(int connection);

}  // namespace kindred

#endif  // KINDRED_SYSTEM_SOCKET_OWNER_H_
