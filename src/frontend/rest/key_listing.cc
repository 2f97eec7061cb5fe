#include "rest/key_listing.h"

#include <utility>

#include "rest/key_state.h"
#include "rest/request_parsing.h"
#include "rest/result_json.h"

namespace kindred {
namespace {

struct KeyPage {
  std::string pattern;
  std::string cursor;
  size_t limit = 0;
  int scans = 0;
  std::vector<std::string> keys = {};
};

std::string PatternOfPrefix(std::string_view prefix) {
  std::string pattern;
  for (const char c : prefix) {
    if (std::string_view("*?[\\").find(c) != std::string_view::npos) pattern += '\\';
    pattern += c;
  }
  return pattern + '*';
}

void FillPage(HttpExchange& exchange, KeyPage page) {
  const std::string count = std::to_string(page.limit - page.keys.size());
  const HttpExchange::Command scan = {"SCAN", page.cursor, "MATCH", page.pattern, "COUNT", count};
  exchange.Run({scan}, [page = std::move(page)](HttpExchange& same, auto replies) mutable {
    ReplyNode& reply = replies.front();
    if (reply.type == ReplyNode::Type::kError) {
      return same.Respond(ProblemResponse(ProblemOfRead(reply.text, reply.failure)));
    }
    page.cursor = reply.items.at(0).text;
    for (ReplyNode& key : reply.items.at(1).items) page.keys.push_back(std::move(key.text));
    if (page.cursor == "0") return same.Respond(ResponseOfPage(page.keys, std::nullopt));
    if (page.keys.size() >= page.limit || ++page.scans == kPageScansMax) {
      return same.Respond(ResponseOfPage(page.keys, page.cursor));
    }
    FillPage(same, std::move(page));
  });
}

}  // namespace

void ListKeys(HttpExchange& exchange) {
  const HttpRequest& request = exchange.request();
  ExpectParameters(request, {"prefix", "limit", "cursor"});
  const std::string_view limit = request.Query("limit").value_or("");
  const std::string_view cursor = request.Query("cursor").value_or("");
  const int64_t keys =
      limit.empty() ? kPageKeysDefault : ParseNumber("limit", limit, 1, kPageKeysMax);
  FillPage(exchange, {.pattern = PatternOfPrefix(request.Query("prefix").value_or("")),
                      .cursor = std::string(cursor.empty() ? "0" : cursor),
                      .limit = static_cast<size_t>(keys)});
}

}  // namespace kindred
