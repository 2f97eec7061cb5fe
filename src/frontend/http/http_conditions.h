#ifndef KINDRED_HTTP_HTTP_CONDITIONS_H_
#define KINDRED_HTTP_HTTP_CONDITIONS_H_

// If-Match and If-None-Match (RFC 9110, section 13). The conditions on dates do not apply, as no
// response has a Last-Modified. Plain values and pure functions.

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/functional/function_ref.h"
#include "http/http_message.h"

namespace kindred {

// Whether an entity tag, without its quotes, is that of the resource as it is now.
using IsCurrentTag = absl::FunctionRef<bool(std::string_view tag)>;

struct EntityTags {
  // REQUIRES: the resource exists
  bool Match(IsCurrentTag is_current) const;

  bool any = false;  // *
  std::vector<std::string> tags;
};

struct HttpConditions {
  // A tag may also come without quotes. If-Match leaves weak tags out, as they match nothing there.
  static HttpConditions Parse(std::optional<std::string_view> if_match,
                              std::optional<std::string_view> if_none_match);
  static HttpConditions Of(const HttpRequest& request);

  bool empty() const { return !match && !none_match; }

  // Turns the 200 of a GET or HEAD into 412 or 304 if a condition fails. Others stay as they are.
  HttpResponse ApplyToRead(HttpResponse response, IsCurrentTag is_current) const;

  std::optional<EntityTags> match;
  std::optional<EntityTags> none_match;
};

}  // namespace kindred

#endif  // KINDRED_HTTP_HTTP_CONDITIONS_H_
