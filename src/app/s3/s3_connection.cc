#include "s3/s3_connection.h"

#include <curl/curl.h>
#include <openssl/rand.h>

#include <algorithm>

#include "absl/strings/str_split.h"
#include "base/check.h"
#include "base/hex.h"
#include "base/number.h"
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

bool HasBody(const CurlRequest& request) {
  return request.method == "PUT" || request.method == "POST";
}

CurlHeaders HeadersOf(const std::vector<std::string>& lines) {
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

// libcurl 7.88 reports success if the connection ends within the headers.
size_t OnHeaderLine(char* bytes, size_t, size_t size, void* has_all_headers) {
  const std::string_view line(bytes, size);
  bool& has_all = *static_cast<bool*>(has_all_headers);
  has_all = line == "\r\n" || line == "\n" || (has_all && !line.starts_with("HTTP/"));
  return size;
}

int OnTransferProgress(void*, curl_off_t, curl_off_t, curl_off_t, curl_off_t) {
  return IsInterrupted() ? 1 : 0;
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

void SetRequestOptions(CURL* curl, const CurlRequest& request) {
  curl_easy_setopt(curl, CURLOPT_CUSTOMREQUEST, request.method.c_str());
  if (request.method == "HEAD") curl_easy_setopt(curl, CURLOPT_NOBODY, 1L);
  if (HasBody(request)) {
    // With a null pointer, libcurl would read the standard input.
    curl_easy_setopt(curl, CURLOPT_POSTFIELDS, request.body.empty() ? "" : request.body.data());
    curl_easy_setopt(curl, CURLOPT_POSTFIELDSIZE_LARGE,
                     static_cast<curl_off_t>(request.body.size()));
  }
  if (request.bypasses_proxy) curl_easy_setopt(curl, CURLOPT_PROXY, "");
  if (request.is_best_effort) {
    curl_easy_setopt(curl, CURLOPT_TIMEOUT, kS3BestEffortS);
  } else {
    curl_easy_setopt(curl, CURLOPT_TIMEOUT, request.timeout_s);
    curl_easy_setopt(curl, CURLOPT_XFERINFOFUNCTION, OnTransferProgress);
    curl_easy_setopt(curl, CURLOPT_NOPROGRESS, 0L);
  }
}

// `range` is "bytes FIRST-LAST/SIZE".
bool FillsRange(const std::string& body, const std::string& range) {
  const std::vector<std::string> words = absl::StrSplit(range, absl::ByAnyChar(" -/"));
  if (words.size() != 4) return false;
  return ParseInt64(words[2]).value_or(0) - ParseInt64(words[1]).value_or(0) < std::ssize(body);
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
  const std::string range = header("content-range");
  response->is_delimited =
      range.empty() ? !header("content-length").empty() || !header("transfer-encoding").empty()
                    : FillsRange(response->body, range);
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

bool S3Response::has_transient_status() const {
  constexpr int kStatuses[] = {408, 429, 500, 502, 503, 504};
  return std::ranges::count(kStatuses, http_status) > 0;
}

S3Connection::S3Connection() : curl_(NewCurl(), curl_easy_cleanup) {}

absl::StatusOr<S3Response> S3Connection::Send(const S3Settings& settings,
                                              const CurlRequest& request) {
  CURL* curl = curl_.get();
  if (curl == nullptr) return absl::FailedPreconditionError("libcurl cannot be initialized");
  const CurlHeaders headers = HeadersOf(request.headers);
  S3Response response;
  char details[CURL_ERROR_SIZE] = "";
  bool has_all_headers = false;
  SetConnectionOptions(curl, settings);
  SetRequestOptions(curl, request);
  curl_easy_setopt(curl, CURLOPT_URL, request.url.c_str());
  curl_easy_setopt(curl, CURLOPT_HTTPHEADER, headers.get());
  curl_easy_setopt(curl, CURLOPT_HEADERFUNCTION, OnHeaderLine);
  curl_easy_setopt(curl, CURLOPT_HEADERDATA, &has_all_headers);
  curl_easy_setopt(curl, CURLOPT_WRITEFUNCTION, OnResponseBytes);
  curl_easy_setopt(curl, CURLOPT_WRITEDATA, &response.body);
  curl_easy_setopt(curl, CURLOPT_ERRORBUFFER, details);
  const CURLcode code = curl_easy_perform(curl);
  if (code == CURLE_OK) ReadResponseHeaders(curl, &response);
  curl_easy_reset(curl);  // the connection stays open
  if (code != CURLE_OK) return TransferError(code, details);
  if (!has_all_headers) return absl::UnavailableError("the reply is cut off");
  return response;
}

}  // namespace kindred
