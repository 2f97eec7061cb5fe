#include "url/url.h"

#include <curl/curl.h>

#include <memory>

#include "absl/strings/ascii.h"

namespace kindred {

std::optional<Url> Url::Parse(const std::string& text) {
  // libcurl also takes one slash or three before the host.
  if (text.find("://") != text.find(':') || text.find(":///") == text.find(':'))
    return std::nullopt;
  const std::unique_ptr<CURLU, decltype(&curl_url_cleanup)> parsed(curl_url(), curl_url_cleanup);
  constexpr unsigned kFlags = CURLU_NON_SUPPORT_SCHEME | CURLU_DISALLOW_USER | CURLU_PATH_AS_IS;
  if (curl_url_set(parsed.get(), CURLUPART_URL, text.c_str(), kFlags) != CURLUE_OK)
    return std::nullopt;
  const auto part = [&parsed](CURLUPart which) {
    char* chars = nullptr;
    std::string copy = curl_url_get(parsed.get(), which, &chars, 0) == CURLUE_OK ? chars : "";
    curl_free(chars);
    return copy;
  };
  Url url{part(CURLUPART_SCHEME), absl::AsciiStrToLower(part(CURLUPART_HOST)), part(CURLUPART_PORT),
          part(CURLUPART_PATH)};
  if (const std::string zone = part(CURLUPART_ZONEID); !zone.empty())
    url.host.insert(url.host.size() - 1, "%" + zone);
  return url;
}

}  // namespace kindred
