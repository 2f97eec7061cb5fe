#include "process/own_address.h"

#include <arpa/inet.h>
#include <ifaddrs.h>
#include <net/if.h>
#include <netinet/in.h>

namespace kindred {
namespace {

// Empty: none that others could dial.
std::string AddressOf(const ifaddrs& interface, int family) {
  const sockaddr* address = interface.ifa_addr;
  const bool up = (interface.ifa_flags & IFF_UP) != 0 && (interface.ifa_flags & IFF_LOOPBACK) == 0;
  if (!up || address == nullptr || address->sa_family != family) return {};
  const void* bytes = nullptr;
  if (family == AF_INET) {
    bytes = &reinterpret_cast<const sockaddr_in*>(address)->sin_addr;
  } else {
    const in6_addr& v6 = reinterpret_cast<const sockaddr_in6*>(address)->sin6_addr;
    if (IN6_IS_ADDR_LINKLOCAL(&v6)) return {};
    bytes = &v6;
  }
  char text[INET6_ADDRSTRLEN] = "";
  inet_ntop(family, bytes, text, sizeof(text));
  return text;
}

// Empty: there is none.
std::string OwnAddress() {
  ifaddrs* interfaces = nullptr;
  if (getifaddrs(&interfaces) != 0) return {};
  std::string found;
  for (const int family : {AF_INET, AF_INET6}) {
    for (const ifaddrs* each = interfaces; each != nullptr && found.empty();
         each = each->ifa_next) {
      found = AddressOf(*each, family);
    }
  }
  freeifaddrs(interfaces);
  return found;
}

}  // namespace

std::string AdvertisedHost(const Config& config) {
  std::string host = config.advertised_host();
  if (host.empty() && !config.GetText("cluster-secret-file").empty()) host = OwnAddress();
  return host.empty() ? "127.0.0.1" : host;
}

}  // namespace kindred
