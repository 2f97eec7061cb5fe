#ifndef KINDRED_PROCESS_OWN_ADDRESS_H_
#define KINDRED_PROCESS_OWN_ADDRESS_H_

#include <string>

#include "config/config.h"

namespace kindred {

// The address that clients and other nodes are told. Where the configuration names none, as this
// node listens on all, it is the first one of an interface that is up and no loopback, IPv4 before
// IPv6. Without a cluster-secret-file only nodes on this machine are let in, and they need
// 127.0.0.1.
std::string AdvertisedHost(const Config& config);

}  // namespace kindred

#endif  // KINDRED_PROCESS_OWN_ADDRESS_H_
