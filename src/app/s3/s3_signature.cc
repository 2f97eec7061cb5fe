#include "s3/s3_signature.h"

#include <openssl/hmac.h>
#include <openssl/sha.h>

#include <map>

#include "absl/strings/str_split.h"
#include "base/hex.h"
#include "fmt/chrono.h"
#include "fmt/format.h"

namespace kindred {
namespace {

std::string SigningHmac(std::string_view key, absl::string_view text) {
  std::string digest(SHA256_DIGEST_LENGTH, '\0');
  HMAC(EVP_sha256(), key.data(), static_cast<int>(key.size()),
       reinterpret_cast<const uint8_t*>(text.data()), text.size(),
       reinterpret_cast<uint8_t*>(digest.data()), nullptr);
  return digest;
}

std::string Sha256Hex(std::string_view bytes) {
  std::string digest(SHA256_DIGEST_LENGTH, '\0');
  SHA256(reinterpret_cast<const uint8_t*>(bytes.data()), bytes.size(),
         reinterpret_cast<uint8_t*>(digest.data()));
  return HexEncode(digest);
}

}  // namespace

std::vector<std::string> WithSignature(const S3Credentials& credentials, std::string_view region,
                                       std::string_view method, std::string_view url,
                                       std::vector<std::string> headers, std::string_view body,
                                       std::time_t now) {
  url.remove_prefix(url.find("//") + 2);
  const size_t path = url.find('/'), query = url.find('?');
  const std::string time = fmt::format("{:%Y%m%dT%H%M%SZ}", fmt::gmtime(now));
  headers.push_back(fmt::format("host: {}", url.substr(0, path)));
  headers.push_back("x-amz-date: " + time);
  const std::string body_hash = Sha256Hex(body);
  headers.push_back("x-amz-content-sha256: " + body_hash);
  if (!credentials.session_token.empty())
    headers.push_back("x-amz-security-token: " + credentials.session_token);

  std::map<std::string, std::string> sorted;
  for (const std::string& line : headers)
    sorted[line.substr(0, line.find(':'))] = line.substr(line.find(':') + 2);
  std::string lines, names;
  for (const auto& [name, value] : sorted) {
    lines += fmt::format("{}:{}\n", name, value);
    names += (names.empty() ? "" : ";") + name;
  }
  const std::string request = fmt::format(
      "{}\n{}\n{}\n{}\n{}\n{}", method, url.substr(path, query - path),
      query == std::string_view::npos ? "" : url.substr(query + 1), lines, names, body_hash);

  const std::string scope = fmt::format("{:.8}/{}/s3/aws4_request", time, region);
  std::string key = "AWS4" + credentials.secret_key;
  for (const absl::string_view step : absl::StrSplit(scope, '/')) key = SigningHmac(key, step);
  const std::string text =
      fmt::format("AWS4-HMAC-SHA256\n{}\n{}\n{}", time, scope, Sha256Hex(request));
  headers.push_back(fmt::format(
      "authorization: AWS4-HMAC-SHA256 Credential={}/{}, SignedHeaders={}, Signature={}",
      credentials.access_key, scope, names, HexEncode(SigningHmac(key, text))));
  return headers;
}

}  // namespace kindred
