#ifndef KINDRED_NETWORK_UNIX_SOCKET_H_
#define KINDRED_NETWORK_UNIX_SOCKET_H_

#include <string>

#include "absl/status/statusor.h"

namespace kindred {

// Listens on a Unix socket at `path` with these permissions, which are octal digits ("770"; "0"
// leaves them to the umask). A socket that a process has left behind is replaced; one that somebody
// listens on is not, nor is a file. It belongs to `group` unless that is empty. InvalidArgument
// with one sentence for the user.
absl::StatusOr<int> ListenOnUnixSocket(const std::string& path, const std::string& permissions,
                                       int backlog, const std::string& group = {});

}  // namespace kindred

#endif  // KINDRED_NETWORK_UNIX_SOCKET_H_
