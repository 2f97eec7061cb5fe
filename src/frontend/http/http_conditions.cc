#include "http/http_conditions.h"

#include <algorithm>
#include <utility>

namespace kindred {
namespace {

std::optional<EntityTags> ParseEntityTags(std::optional<std::string_view> list, bool with_weak) {
  if (!list) return std::nullopt;
  EntityTags parsed;
  for (std::string_view tag : SplitHeaderList(*list)) {
    if (tag == "*") return EntityTags{true, {}};
    if (tag.starts_with("W/")) {
      if (!with_weak) continue;
      tag.remove_prefix(2);
    }
    const bool is_quoted = tag.size() >= 2 && tag.starts_with('"') && tag.ends_with('"');
    parsed.tags.emplace_back(is_quoted ? tag.substr(1, tag.size() - 2) : tag);
  }
  return parsed;
}

}  // namespace

bool EntityTags::Match(IsCurrentTag is_current) const {
  return any || std::ranges::any_of(tags, is_current);
}

HttpConditions HttpConditions::Parse(std::optional<std::string_view> if_match,
                                     std::optional<std::string_view> if_none_match) {
  return {ParseEntityTags(if_match, /*with_weak=*/false),
          ParseEntityTags(if_none_match, /*with_weak=*/true)};
}

HttpConditions HttpConditions::Of(const HttpRequest& request) {
  return Parse(request.Header("if-match"), request.Header("if-none-match"));
}

HttpResponse HttpConditions::ApplyToRead(HttpResponse response, IsCurrentTag is_current) const {
  if (response.status != 200) return response;
  if (match && !match->Match(is_current)) {
    HttpResponse failed = HttpError(412, "precondition_failed", "no tag of If-Match is current");
    failed.headers = std::move(response.headers);
    return failed;
  }
  if (none_match && none_match->Match(is_current)) {
    return {.status = 304, .headers = std::move(response.headers)};
  }
  return response;
}

}  // namespace kindred
