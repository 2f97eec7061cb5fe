#ifndef KINDRED_CLIENTS_SHOWN_ROLE_H_
#define KINDRED_CLIENTS_SHOWN_ROLE_H_

// What INFO, ROLE and HELLO say of this node's role (clients/replica_roles.h). By default, it is a
// master without replicas. A value.

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace kindred {

struct ShownRole {
  struct Address {
    std::string host;
    uint16_t port = 0;
  };

  bool is_replica() const { return master.has_value(); }

  std::optional<Address> master;  // Of a replica.
  std::vector<Address> replicas;  // Of a master.
};

}  // namespace kindred

#endif  // KINDRED_CLIENTS_SHOWN_ROLE_H_
