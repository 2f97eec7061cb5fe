#ifndef KINDRED_URL_URL_H_
#define KINDRED_URL_URL_H_

// SCHEME://HOST[:PORT][/PATH], parsed by libcurl, so a host that passes a check is the one to which
// libcurl connects. Boost.URL 1.81 takes the host of http://10.0.0.1.example.com for 10.0.0.1.
// A pure function.

#include <optional>
#include <string>

namespace kindred {

struct Url {
  std::string scheme;  // in lower case
  std::string host;    // in lower case; an IPv6 address is in brackets, with any %zone
  std::string port;    // empty if there is none
  std::string path;    // at least "/"; without the query

  // Nothing if it is malformed, or has a user or a password.
  static std::optional<Url> Parse(const std::string& text);
};

}  // namespace kindred

#endif  // KINDRED_URL_URL_H_
