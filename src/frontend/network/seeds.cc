#include "network/seeds.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "absl/strings/str_join.h"
#include "fmt/format.h"
#include "message/handshake.h"
#include "system/log.h"

namespace kindred {
namespace {

constexpr uint64_t kLookUpEveryMs = 1000;
constexpr size_t kCallersMax = 16;
constexpr size_t kHostBytesMax = 255;

bool IsPlausibleHost(const std::string& host) {
  return !host.empty() && host.size() <= kHostBytesMax &&
         std::ranges::all_of(host, [](char c) { return c > ' ' && c <= '~'; });
}

std::string HostOf(const sockaddr* address) {
  char text[INET6_ADDRSTRLEN] = "";
  uv_ip_name(address, text, sizeof(text));
  return text;
}

// Whether an interface of this machine has it.
bool IsOfThisMachine(const std::string& host) {
  uv_interface_address_t* interfaces = nullptr;
  int count = 0;
  if (uv_interface_addresses(&interfaces, &count) != 0) return false;
  const bool found =
      std::any_of(interfaces, interfaces + count, [&](const uv_interface_address_t& each) {
        return HostOf(reinterpret_cast<const sockaddr*>(&each.address)) == host;
      });
  uv_free_interface_addresses(interfaces, count);
  return found;
}

}  // namespace

struct Seeds::Lookup {
  uv_getaddrinfo_t request{};
  Seeds* seeds = nullptr;  // null: they are gone
  size_t index = 0;

  static void OnDone(uv_getaddrinfo_t* request, int error, addrinfo* found) {
    const std::unique_ptr<Lookup> lookup(static_cast<Lookup*>(request->data));
    if (Seeds* seeds = lookup->seeds; seeds != nullptr) {
      seeds->lookups_.erase(lookup.get());
      seeds->OnFound(lookup->index, error, found);
    }
    uv_freeaddrinfo(found);
  }
};

Seeds::Seeds(uv_loop_t* loop, Settings settings, Dial dial)
    : loop_(loop), settings_(std::move(settings)), dial_(std::move(dial)) {
  for (const PeerAddress& each : settings_.join) AddName(each.host, each.port, /*is_caller=*/false);
}

void Seeds::AddName(const std::string& host, uint16_t port, bool is_caller) {
  const bool is_v6 = host.find(':') != std::string::npos;
  Name name{host, port};
  name.text = fmt::format("{}{}{}:{}", is_v6 ? "[" : "", host, is_v6 ? "]" : "", port);
  name.is_caller = is_caller;
  names_.push_back(std::move(name));
}

bool Seeds::OnCalled(const NodeInfo& caller) {
  const auto known = std::ranges::find_if(names_, [&](const Name& name) {
    return name.host == caller.host && name.port == caller.peer_port;
  });
  if (known != names_.end()) {
    return std::ranges::none_of(known->addresses,
                                [this](const Address& each) { return places_.at(each).refused; });
  }
  if (names_.size() >= settings_.join.size() + kCallersMax || !IsPlausibleHost(caller.host))
    return false;
  AddName(caller.host, caller.peer_port, /*is_caller=*/true);
  Log(LogLevel::kNotice,
      "the node at {} expects a member of its cluster at this address: it is asked before a new "
      "cluster is created",
      names_.back().text);
  LookUp(names_.size() - 1);
  return true;
}

Seeds::~Seeds() {
  for (Lookup* lookup : lookups_) {
    lookup->seeds = nullptr;
    uv_cancel(reinterpret_cast<uv_req_t*>(&lookup->request));
  }
}

void Seeds::OnTick(uint64_t steady_ms) {
  if (steady_ms < look_up_at_ms_ || !lookups_.empty()) return;
  look_up_at_ms_ = steady_ms + kLookUpEveryMs;
  for (size_t i = 0; i < names_.size(); ++i) LookUp(i);
}

void Seeds::LookUp(size_t index) {
  addrinfo hints{};
  hints.ai_socktype = SOCK_STREAM;
  auto lookup = std::make_unique<Lookup>();
  lookup->seeds = this;
  lookup->index = index;
  lookup->request.data = lookup.get();
  const int error = uv_getaddrinfo(loop_, &lookup->request, Lookup::OnDone,
                                   names_[index].host.c_str(), nullptr, &hints);
  if (error != 0) return OnFound(index, error, nullptr);
  lookups_.insert(lookup.release());
}

// Several nodes of one machine may have the same port at different loopback addresses. But where
// this one listens at none of these, they are what the machine calls itself.
bool Seeds::IsOwn(const Name& name, const sockaddr* address) const {
  if (name.port != settings_.own_port) return false;
  const std::string host = HostOf(address);
  const std::vector<std::string>& at = settings_.listens_at;
  const auto is_any = [](const std::string& each) { return each == "0.0.0.0" || each == "::"; };
  const auto is_loopback = [](const std::string& each) {
    return each.starts_with("127.") || each == "::1";
  };
  if (name.host == settings_.own_host || std::ranges::find(at, host) != at.end()) return true;
  if (std::ranges::any_of(at, is_any)) return is_loopback(host) || IsOfThisMachine(host);
  return is_loopback(host) && std::ranges::none_of(at, is_loopback);
}

// A node that has addresses of both kinds counts once, so one kind is enough.
void Seeds::OnFound(size_t index, int error, const addrinfo* found) {
  Name& name = names_[index];
  name.looked_up = true;
  if (error != 0) {
    std::string why = fmt::format("the name is unknown: {}", uv_strerror(error));
    if (why != name.trouble) Log(LogLevel::kNotice, "no link to {}: {}", name.text, why);
    name.trouble = std::move(why);
    return;
  }
  name.trouble.clear();
  name.addresses.clear();
  bool has_v4 = false;
  for (const addrinfo* each = found; each != nullptr; each = each->ai_next) {
    has_v4 = has_v4 || each->ai_family == AF_INET;
  }
  for (const addrinfo* each = found; each != nullptr; each = each->ai_next) {
    if (has_v4 && each->ai_family != AF_INET) continue;
    if (IsOwn(name, each->ai_addr)) {
      names_self_ = names_self_ || !name.is_caller;
      continue;
    }
    const Address address{HostOf(each->ai_addr), name.port};
    name.addresses.push_back(address);
    Place& place = places_[address];
    place.is_listed = place.is_listed || !name.is_caller;
    place.is_dialed = place.is_dialed || dial_(address.first, address.second);
  }
}

void Seeds::OnUp(const std::string& host, uint16_t port, Peer peer) {
  Place& place = places_[{host, port}];
  place.trouble = "it answers";
  place.peer = peer;
  place.refused = false;
}

void Seeds::OnDown(const std::string& host, uint16_t port, const std::string& why, bool refused) {
  Place& place = places_[{host, port}];
  place.trouble = why;
  const bool is_self = why.find(kDialedItself) != std::string::npos;
  names_self_ = names_self_ || (is_self && place.is_listed);
  // Behind an address that several nodes share there may be another one the next time.
  place.refused = refused && !is_self;
  if (place.told.insert(why).second) {
    Log(LogLevel::kNotice, "no link to {}: {}", NameOf({host, port}), why);
  }
}

std::string Seeds::NameOf(const Address& address) const {
  std::string number = fmt::format("{}:{}", address.first, address.second);
  for (const Name& name : names_) {
    const bool has_it = std::ranges::find(name.addresses, address) != name.addresses.end();
    if (has_it && name.host != address.first) return fmt::format("{} at {}", name.text, number);
  }
  return number;
}

size_t Seeds::nodes() const {
  std::set<Address> others;
  size_t unknown = 0;
  for (const Name& name : names_) {
    if (name.is_caller) continue;
    if (!name.looked_up) return 0;
    if (!name.trouble.empty() && name.addresses.empty()) ++unknown;
    others.insert(name.addresses.begin(), name.addresses.end());
  }
  return std::max(1 + others.size() + unknown, settings_.nodes_min);
}

// A seed may call by another of its addresses.
SeedList Seeds::list() const {
  SeedList list{nodes(), names_self_, settings_.needs_all};
  for (const auto& [address, place] : places_) {
    if (!place.is_listed) list.callers.insert(place.peer);
  }
  for (const auto& [address, place] : places_) {
    if (place.is_listed) list.callers.erase(place.peer);
  }
  return list;
}

bool Seeds::refused() const {
  const auto is_known = [](const Name& name) {
    return name.is_caller || (name.looked_up && name.trouble.empty());
  };
  const auto is_listed = [](const auto& each) { return each.second.is_listed; };
  const auto may_accept = [&](const auto& each) { return is_listed(each) && !each.second.refused; };
  return std::ranges::any_of(places_, is_listed) && std::ranges::all_of(names_, is_known) &&
         std::ranges::none_of(places_, may_accept);
}

std::string Seeds::Report() const {
  std::vector<std::string> lines;
  for (const Name& name : names_) {
    if (!name.trouble.empty()) lines.push_back(fmt::format("{}: {}", name.text, name.trouble));
    for (const Address& address : name.addresses) {
      const std::string& trouble = places_.at(address).trouble;
      lines.push_back(
          fmt::format("{}: {}", NameOf(address), trouble.empty() ? "no answer yet" : trouble));
    }
  }
  return absl::StrJoin(lines, "; ");
}

}  // namespace kindred
