#include "follow/redis_url.h"

#include <cstdlib>
#include <optional>
#include <string>

#include "absl/strings/ascii.h"
#include "absl/strings/str_replace.h"
#include "url/percent_encoding.h"
#include "url/url.h"

namespace kindred {
namespace {

absl::Status BadUrl() {
  return absl::InvalidArgumentError(
      "must have the form redis://[[USER]:PASSWORD@]HOST[:PORT], without a database, "
      "and with %25 for a % in the password");
}

}  // namespace

bool IsRedisUrl(std::string_view text) {
  return text.starts_with("redis://") || text.starts_with("rediss://") ||
         text.starts_with("valkey://") || text.starts_with("valkeys://");
}

absl::StatusOr<RedisUrl> ParseRedisUrl(std::string_view text) {
  if (!IsRedisUrl(text)) return BadUrl();
  RedisUrl url;
  url.tls = text.starts_with("rediss") || text.starts_with("valkeys");
  text.remove_prefix(text.find("//") + 2);
  // Unlike in other URLs, a password may have @, /, ? and # as they are.
  if (const size_t at = text.rfind('@'); at != std::string_view::npos) {
    const std::string_view login = text.substr(0, at);
    const size_t colon = login.find(':');
    const bool has_user = colon != std::string_view::npos;
    const auto user = PercentDecode(has_user ? login.substr(0, colon) : "");
    const auto password = PercentDecode(has_user ? login.substr(colon + 1) : login);
    if (!user || !password) return BadUrl();
    url.credentials = {*user, *password};
    text.remove_prefix(at + 1);
  }
  const std::optional<Url> rest = Url::Parse("redis://" + std::string(text));
  if (!rest || (rest->path != "/" && rest->path != "/0") || text.find_first_of("?#") != text.npos)
    return BadUrl();
  const auto address =
      ParseHostAndPort(rest->host + ":" + (rest->port.empty() ? "6379" : rest->port));
  if (!address.ok()) return BadUrl();
  url.address = *address;
  return url;
}

absl::StatusOr<RedisUrl> ResolveRedisUrl(std::string_view text, const std::string& role,
                                         const char* password_variable, TlsOptions* tls) {
  auto url = ParseRedisUrl(text);
  if (!url.ok())
    return absl::InvalidArgumentError("the " + role + " " + std::string(url.status().message()));
  const char* password = std::getenv(password_variable);
  if (password != nullptr && url->credentials.password.empty())
    url->credentials.password = password;
  tls->tls = url->tls;
  tls->typed_host = url->address.host;
  if (!tls->tls && (tls->insecure || !(tls->cacert + tls->cert + tls->key + tls->sni).empty()))
    return absl::InvalidArgumentError("the TLS options of the " + role + " need a rediss:// URL");
  return url;
}

absl::Status WithUrlOptions(const absl::Status& error, const std::string& role) {
  const std::string prefix = " --" + role + "-";
  std::string text = absl::StrReplaceAll(
      error.message(),
      {{"use --tls", "use rediss://"}, {"leave out --tls", "use redis://"}, {" --", prefix}});
  if (text.find("NOAUTH") != std::string::npos || text.find("WRONGPASS") != std::string::npos) {
    text += "; the " + role + "'s password is taken from its URL, or else from KINDRED_" +
            absl::AsciiStrToUpper(role) + "_AUTH";
  }
  return {error.code(), text};
}

}  // namespace kindred
