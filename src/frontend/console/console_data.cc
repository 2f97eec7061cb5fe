#include "console/console_data.h"

#include <algorithm>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/number.h"
#include "base/utf8.h"
#include "nlohmann/json.hpp"
#include "session/server.h"
#include "session/session.h"
#include "value/type.h"

namespace kindred {
namespace {

using Json = nlohmann::json;

// Longer strings are cut: values of keys, and elements of collections.
constexpr size_t kShownValueBytesMax = size_t{64} << 10;
constexpr size_t kShownElementBytesMax = size_t{1} << 10;

// --- replies as JSON

std::string BytesAsCodePoints(std::string_view bytes) {
  std::string utf8;
  for (const char byte : bytes) utf8 += EncodeUtf8(static_cast<uint8_t>(byte));
  return utf8;
}

// A string that is cut becomes {"start", "bytes"}, a status {"status"}, an error {"error"}.
Json JsonOfReply(const ReplyNode& reply, size_t bytes_max = SIZE_MAX) {
  using Type = ReplyNode::Type;
  if (reply.type == Type::kNil) return nullptr;
  if (reply.type == Type::kInteger) return reply.integer;
  if (reply.type == Type::kArray) {
    Json items = Json::array();
    for (const ReplyNode& item : reply.items) items.push_back(JsonOfReply(item, bytes_max));
    return items;
  }
  std::string text = BytesAsCodePoints(std::string_view(reply.text).substr(0, bytes_max));
  if (reply.type == Type::kError) return {{"error", std::move(text)}};
  if (reply.type == Type::kSimple) return {{"status", std::move(text)}};
  if (reply.text.size() <= bytes_max) return text;
  return {{"start", std::move(text)}, {"bytes", reply.text.size()}};
}

HttpResponse ConsoleResponse(const Json& json) {
  return {.body = json.dump(-1, ' ', false, Json::error_handler_t::replace)};
}

// --- the cluster

Json JsonOfMembers(const ClusterView& view) {
  Json members = Json::array();
  for (size_t i = 0; i < view.members().size(); ++i) {
    const NodeInfo& node = view.topology().nodes()[i];
    const Peer peer = view.PeerOfNode(i);
    members.push_back({{"id", node.id},
                       {"host", node.host},
                       {"port", node.port != 0 ? node.port : node.tls_port},
                       {"http_port", node.http_port},
                       {"zone", node.zone},
                       {"self", peer == kSelf},
                       {"up", view.alive(peer) || view.IsRelayed(peer)},
                       {"filling", node.is_filling},
                       {"leaving", node.is_leaving}});
  }
  return members;
}

// For each vnode, the indexes of its replicas among the members; `next` while data moves.
Json JsonOfRing(const Topology& topology) {
  Json replicas = Json::array(), next = Json::array();
  for (uint32_t vnode = 0; !topology.nodes().empty() && vnode < topology.vnode_count(); ++vnode) {
    replicas.emplace_back(topology.ReplicasOf(vnode));
    if (topology.is_moving()) next.emplace_back(topology.NextReplicasOf(vnode));
  }
  return {{"replicas", std::move(replicas)}, {"next", std::move(next)}};
}

// `more` is added to {"reports", "members"}. The reports of a large cluster take a while to
// convert.
void RespondWithReports(HttpExchange& exchange, std::string topic, std::string count,
                        void (*more)(const ClusterView&, std::string_view epoch, Json*) = nullptr) {
  const auto respond = [more](HttpExchange& then, HttpExchange::Replies replies) {
    if (replies[0].type == ReplyNode::Type::kError) {
      return then.Respond(HttpErrorOfReply(replies[0].text, replies[0].failure));
    }
    then.RespondFromWorker([more, reports = std::move(replies[0]),
                            view = then.session().server().shared().cluster().view(),
                            epoch = std::string(then.request().Query("epoch").value_or(""))] {
      Json json = {{"reports", JsonOfReply(reports)}, {"members", JsonOfMembers(*view)}};
      if (more != nullptr) more(*view, epoch, &json);
      return ConsoleResponse(json);
    });
  };
  exchange.Run({{"kindred", "report", std::move(topic), std::move(count)}}, respond);
}

void AddTopology(const ClusterView& view, std::string_view known_epoch, Json* json) {
  (*json)["epoch"] = view.epoch();
  if (known_epoch != std::to_string(view.epoch())) (*json)["ring"] = JsonOfRing(view.topology());
}

// --- a key

// The commands for a collection's size and its first hundred elements; none for other types.
std::vector<HttpExchange::Command> PreviewCommands(std::string_view type, const std::string& key) {
  if (type == "hash") return {{"hlen", key}, {"hscan", key, "0", "count", "100"}};
  if (type == "set") return {{"scard", key}, {"sscan", key, "0", "count", "100"}};
  if (type == "list") return {{"llen", key}, {"lrange", key, "0", "99"}};
  if (type == "zset") return {{"zcard", key}, {"zrange", key, "0", "99", "withscores"}};
  if (type == "stream") return {{"xlen", key}, {"xrange", key, "-", "+", "count", "100"}};
  if (type == kBloomTypeName) return {{"bf.card", key}, {"bf.info", key}};
  if (type == kJsonTypeName) return {{"json.debug", "memory", key}, {"json.get", key}};
  return {};
}

// Only tells the page whether to offer a merge. The write itself is checked like any other.
bool MayMerge(Session& session, std::string_view key) {
  const auto may = [&session](Args args) {
    const CommandRow& row = *session.server().commands().Find(args[0]);
    return session.user().MayRun(row, args, session.db());
  };
  const std::string_view write[] = {"with", "context", "", "set", key, ""};
  return may(write) && may(Args(write).subspan(3));
}

void OnKeyRead(HttpExchange& exchange, HttpExchange::Replies replies) {
  for (const ReplyNode& reply : replies) {
    if (reply.type == ReplyNode::Type::kError)
      return exchange.Respond(HttpErrorOfReply(reply.text, reply.failure));
  }
  const std::string key(exchange.request().Query("key").value_or(""));
  Json json = {{"siblings", JsonOfReply(replies[0], kShownValueBytesMax)},
               {"type", replies[1].text},
               {"ttl_ms", replies[2].integer},
               {"owners", JsonOfReply(replies[3])},
               {"may_merge", MayMerge(exchange.session(), key)}};
  const std::vector<HttpExchange::Command> preview = PreviewCommands(replies[1].text, key);
  if (preview.empty()) return exchange.Respond(ConsoleResponse(json));
  exchange.Run(preview, [json](HttpExchange& then, HttpExchange::Replies more) mutable {
    const bool is_document = json["type"] == kJsonTypeName;
    json["size"] = JsonOfReply(more[0]);
    json["elements"] =
        JsonOfReply(more[1], is_document ? kShownValueBytesMax : kShownElementBytesMax);
    then.Respond(ConsoleResponse(json));
  });
}

// --- a merge

// A sibling of SIBLINGS WITHMETA is: "value", value, "written", ms, "expires", ms, "node", id.
constexpr size_t kSiblingValueAt = 1;
constexpr size_t kSiblingExpiresAt = 5;

bool IsStringOrDeletion(const ReplyNode& sibling) {
  const ReplyNode::Type type = sibling.items.at(kSiblingValueAt).type;
  return type == ReplyNode::Type::kBulk || type == ReplyNode::Type::kNil;
}

HttpExchange::Command WriteOfSibling(const std::string& key, const ReplyNode& sibling) {
  const ReplyNode& value = sibling.items.at(kSiblingValueAt);
  const int64_t expires_ms = sibling.items.at(kSiblingExpiresAt).integer;
  if (value.type == ReplyNode::Type::kNil) return {"del", key};
  HttpExchange::Command write = {"set", key, value.text};
  if (expires_ms >= 0) write.insert(write.end(), {"pxat", std::to_string(expires_ms)});
  return write;
}

HttpExchange::Command WriteOfBody(const std::string& key, const HttpRequest& request) {
  HttpExchange::Command write = {"set", key, request.body};
  for (const char* option : {"pxat", "ex"}) {
    if (const auto time = request.Query(option))
      write.insert(write.end(), {option, std::string(*time)});
  }
  return write;
}

void OnMerged(HttpExchange& exchange, const HttpExchange::Replies& replies) {
  const bool has_failed = replies[0].type == ReplyNode::Type::kError;
  exchange.Respond(has_failed ? HttpErrorOfReply(replies[0].text, replies[0].failure)
                              : ConsoleResponse(Json::object()));
}

// The page has only the start of a long value, so the one to keep comes from this read.
void OnReadToMerge(HttpExchange& exchange, const HttpExchange::Replies& replies) {
  if (replies[0].type == ReplyNode::Type::kError)
    return exchange.Respond(HttpErrorOfReply(replies[0].text, replies[0].failure));
  const HttpRequest& request = exchange.request();
  const std::string key(request.Query("key").value_or(""));
  const std::string context(request.Query("context").value_or(""));
  const std::optional<std::string_view> keep = request.Query("keep");
  const std::vector<ReplyNode>& siblings = replies[0].items.at(1).items;
  if (!std::ranges::all_of(siblings, IsStringOrDeletion) ||
      (keep && context != replies[0].items[0].text)) {
    return exchange.Respond(
        HttpError(409, "changed", "The key has changed since it was read. Nothing was written."));
  }
  const int64_t index = ParseInt64(keep.value_or("")).value_or(-1);
  if (keep && (index < 0 || index >= std::ssize(siblings)))
    return exchange.Respond(HttpError(400, "bad_request", "the key has no such sibling"));
  HttpExchange::Command write =
      keep ? WriteOfSibling(key, siblings[static_cast<size_t>(index)]) : WriteOfBody(key, request);
  write.insert(write.begin(), {"with", "context", context});
  exchange.Run({std::move(write)}, OnMerged);
}

}  // namespace

void ServeCluster(HttpExchange& exchange) {
  const std::string samples(exchange.request().Query("samples").value_or("1"));
  RespondWithReports(exchange, "load", samples, AddTopology);
}

void ServeSlowLog(HttpExchange& exchange) { RespondWithReports(exchange, "slowlog", "100"); }

void ServeHotKeys(HttpExchange& exchange) { RespondWithReports(exchange, "hot", "50"); }

void ServeIndexes(HttpExchange& exchange) { RespondWithReports(exchange, "indexes", "200"); }

void ServeKey(HttpExchange& exchange) {
  const std::optional<std::string_view> named = exchange.request().Query("key");
  if (!named) return exchange.Respond(HttpError(400, "bad_request", "the query names no key"));
  const std::string key(*named);
  exchange.Run({{"siblings", key, "withmeta"}, {"type", key}, {"pttl", key}, {"owners", key}},
               OnKeyRead);
}

void ServeMerge(HttpExchange& exchange) {
  const std::optional<std::string_view> key = exchange.request().Query("key");
  if (!key || !exchange.request().Query("context"))
    return exchange.Respond(HttpError(400, "bad_request", "the query needs a key and a context"));
  exchange.Run({{"siblings", std::string(*key), "withmeta"}}, OnReadToMerge);
}

}  // namespace kindred
