#include "s3/s3_connection.h"

#include <curl/curl.h>
#include <openssl/rand.h>

#include <algorithm>

#include "base/check.h"
#include "base/hex.h"
#include "base/number.h"
#include "fmt/format.h"
#include "s3/s3_signature.h"
#include "tools/interrupt.h"

namespace kindred {
namespace {

constexpr long kS3ConnectS = 10;
constexpr long kS3StalledS = 60;
constexpr long kS3BestEffortS = 5;
constexpr long kS3BufferBytes = 512L << 10;

using CurlHeaders = std::unique_ptr<curl_slist, void (*)(curl_slist*)>;

CURL* NewCurl() {
  static const CURLcode initialized = curl_global_init(CURL_GLOBAL_DEFAULT);
  return initialized == CURLE_OK ? curl_easy_init() : nullptr;
}

bool HasBody(const S3Request& request) {
  return request.method == "PUT" || request.method == "POST";
}

CurlHeaders HeadersOf(const S3Settings& settings, const S3Request& request) {
  std::vector<std::string> lines = request.headers;
  const std::string body_hash = Sha256Hex(request.body);
  // S3 checks the body against it. libcurl 7.88 does not add it.
  lines.push_back("x-amz-content-sha256: " + body_hash);
  if (HasBody(request)) lines.emplace_back("content-type: application/octet-stream");
  if (!settings.session_token.empty())
    lines.push_back("x-amz-security-token: " + settings.session_token);
  if (!CanCurlSign(request.query)) {
    lines = WithSignature(settings, request.method, settings.HttpUrl(request.object, request.query),
                          lines, body_hash, std::time(nullptr));
  }
  curl_slist* list = nullptr;
  for (const std::string& line : lines) list = curl_slist_append(list, line.c_str());
  return {list, curl_slist_free_all};
}

size_t OnResponseBytes(char* bytes, size_t, size_t size, void* target) {
  std::string& body = *static_cast<std::string*>(target);
  if (body.size() + size > S3Response::kBodyBytesMax) return 0;
  body.append(bytes, size);
  return size;
}

int OnTransferProgress(void*, curl_off_t, curl_off_t, curl_off_t, curl_off_t) {
  return IsInterrupted() ? 1 : 0;
}

void SetSigningOptions(CURL* curl, const S3Settings& settings) {
  curl_easy_setopt(curl, CURLOPT_AWS_SIGV4, fmt::format("aws:amz:{}:s3", settings.region).c_str());
  curl_easy_setopt(curl, CURLOPT_USERNAME, settings.access_key.c_str());
  curl_easy_setopt(curl, CURLOPT_PASSWORD, settings.secret_key.c_str());
}

void SetConnectionOptions(CURL* curl, const S3Settings& settings) {
  if (!settings.ca_bundle.empty()) {
    curl_easy_setopt(curl, CURLOPT_CAINFO, settings.ca_bundle.c_str());
    curl_easy_setopt(curl, CURLOPT_CAPATH, nullptr);
  }
  curl_easy_setopt(curl, CURLOPT_USERAGENT, "kindred");
  curl_easy_setopt(curl, CURLOPT_HTTP_VERSION, long{CURL_HTTP_VERSION_1_1});
  curl_easy_setopt(curl, CURLOPT_NOSIGNAL, 1L);
  curl_easy_setopt(curl, CURLOPT_CONNECTTIMEOUT, kS3ConnectS);
  curl_easy_setopt(curl, CURLOPT_LOW_SPEED_LIMIT, 1L);
  curl_easy_setopt(curl, CURLOPT_LOW_SPEED_TIME, kS3StalledS);
  curl_easy_setopt(curl, CURLOPT_BUFFERSIZE, kS3BufferBytes);
  curl_easy_setopt(curl, CURLOPT_UPLOAD_BUFFERSIZE, kS3BufferBytes);
}

void SetRequestOptions(CURL* curl, const S3Request& request) {
  curl_easy_setopt(curl, CURLOPT_CUSTOMREQUEST, request.method.c_str());
  if (request.method == "HEAD") curl_easy_setopt(curl, CURLOPT_NOBODY, 1L);
  if (HasBody(request)) {
    // With a null pointer, libcurl would read the standard input.
    curl_easy_setopt(curl, CURLOPT_POSTFIELDS, request.body.empty() ? "" : request.body.data());
    curl_easy_setopt(curl, CURLOPT_POSTFIELDSIZE_LARGE,
                     static_cast<curl_off_t>(request.body.size()));
  }
  if (request.is_best_effort) {
    curl_easy_setopt(curl, CURLOPT_TIMEOUT, kS3BestEffortS);
  } else {
    curl_easy_setopt(curl, CURLOPT_XFERINFOFUNCTION, OnTransferProgress);
    curl_easy_setopt(curl, CURLOPT_NOPROGRESS, 0L);
  }
}

void ReadResponseHeaders(CURL* curl, S3Response* response) {
  const auto header = [curl](const char* name) -> std::string {
    curl_header* found = nullptr;
    return curl_easy_header(curl, name, 0, CURLH_HEADER, -1, &found) == CURLHE_OK ? found->value
                                                                                  : "";
  };
  long status = 0;
  curl_easy_getinfo(curl, CURLINFO_RESPONSE_CODE, &status);
  response->http_status = static_cast<int>(status);
  response->etag = header("etag");
  response->writer = header(kS3WriterHeader);
  response->bucket_region = header("x-amz-bucket-region");
  response->content_length = std::max<int64_t>(0, ParseInt64(header("content-length")).value_or(0));
  const time_t now = curl_getdate(header("date").c_str(), nullptr);
  const time_t modified = curl_getdate(header("last-modified").c_str(), nullptr);
  if (modified > 0 && now > modified) response->age_s = now - modified;
}

absl::Status TransferError(CURLcode code, const std::string& details) {
  const std::string why = details.empty() ? curl_easy_strerror(code) : details;
  if (code == CURLE_ABORTED_BY_CALLBACK) return absl::CancelledError("interrupted");
  if (code == CURLE_WRITE_ERROR) return absl::FailedPreconditionError("the reply is too long");
  if (code == CURLE_PEER_FAILED_VERIFICATION || code == CURLE_SSL_CACERT_BADFILE)
    return absl::FailedPreconditionError(why + "; AWS_CA_BUNDLE names the certificates to trust");
  if (code == CURLE_URL_MALFORMAT || code == CURLE_UNSUPPORTED_PROTOCOL)
    return absl::FailedPreconditionError(why + "; check AWS_ENDPOINT_URL");
  return absl::UnavailableError(why);
}

}  // namespace

std::string NewS3WriterId() {
  std::string id(16, '\0');
  CHECK(RAND_bytes(reinterpret_cast<uint8_t*>(id.data()), static_cast<int>(id.size())) == 1);
  return HexEncode(id);
}

S3Connection::S3Connection() : curl_(NewCurl(), curl_easy_cleanup) {}

absl::StatusOr<S3Response> S3Connection::Send(const S3Settings& settings,
                                              const S3Request& request) {
  CURL* curl = curl_.get();
  if (curl == nullptr) return absl::FailedPreconditionError("libcurl cannot be initialized");
  const CurlHeaders headers = HeadersOf(settings, request);
  S3Response response;
  char details[CURL_ERROR_SIZE] = "";
  if (CanCurlSign(request.query)) SetSigningOptions(curl, settings);
  SetConnectionOptions(curl, settings);
  SetRequestOptions(curl, request);
  curl_easy_setopt(curl, CURLOPT_URL, settings.HttpUrl(request.object, request.query).c_str());
  curl_easy_setopt(curl, CURLOPT_HTTPHEADER, headers.get());
  curl_easy_setopt(curl, CURLOPT_WRITEFUNCTION, OnResponseBytes);
  curl_easy_setopt(curl, CURLOPT_WRITEDATA, &response.body);
  curl_easy_setopt(curl, CURLOPT_ERRORBUFFER, details);
  const CURLcode code = curl_easy_perform(curl);
  if (code == CURLE_OK) ReadResponseHeaders(curl, &response);
  curl_easy_reset(curl);  // the connection stays open
  if (code != CURLE_OK) return TransferError(code, details);
  return response;
}

}  // namespace kindred
