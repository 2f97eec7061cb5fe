#include "tools/hot.h"

#include <signal.h>

#include <cstdlib>
#include <string_view>
#include <vector>

#include "fmt/format.h"
#include "tools/hot_keys_text.h"
#include "tools/members.h"

namespace kindred {
namespace {

constexpr int kHotTimeoutMs = 5000;

// All that a node has: a key may be hot only when what several nodes say of it is added up.
constexpr const char* kAll = "1000000";

std::string TextOf(const redisReply& fields, std::string_view name) {
  const redisReply* value = ValueOf(fields, name);
  return value == nullptr || value->str == nullptr ? "" : std::string(value->str, value->len);
}

int64_t IntegerOf(const redisReply& fields, std::string_view name) {
  const redisReply* value = ValueOf(fields, name);
  return value == nullptr ? 0 : value->integer;
}

ToldKey KeyOf(const redisReply& fields) {
  ToldKey key;
  key.key = TextOf(fields, "key");
  key.db = IntegerOf(fields, "db");
  key.slot = IntegerOf(fields, "slot");
  key.per_s = std::strtod(TextOf(fields, "per-second").c_str(), nullptr);
  key.written = std::strtod(TextOf(fields, "writes").c_str(), nullptr);
  key.primary = TextOf(fields, "primary");
  return key;
}

absl::Status AskNode(const HostAndPort& face, const ConnectionOptions& connection,
                     std::vector<ToldKey>* told) {
  auto client = connection.Open(face, kHotTimeoutMs);
  if (!client.ok()) return client.status();
  const auto reply = client->Ask({"KINDRED", "HOT", kAll});
  if (!reply.ok()) return reply.status();
  const redisReply& keys = **reply;
  if (keys.type == REDIS_REPLY_ERROR) {
    return absl::UnavailableError(fmt::format("{}:{} answers: {}", face.host, face.port,
                                              std::string_view(keys.str, keys.len)));
  }
  for (size_t i = 0; i < keys.elements; ++i) told->push_back(KeyOf(*keys.element[i]));
  return absl::OkStatus();
}

int FailHot(const absl::Status& status) {
  fmt::print(stderr, "kindred: {}\n", std::string(status.message()));
  return 1;
}

}  // namespace

int RunHot(const std::string& address, size_t count, const ConnectionOptions& connection) {
  signal(SIGPIPE, SIG_IGN);  // a node that hangs up is an error, which is told
  const auto where = ParseHostAndPort(address);
  if (!where.ok()) return FailHot(where.status());
  auto face = ConnectToClusterFace(*where, kHotTimeoutMs, connection);
  if (!face.ok()) return FailHot(face.status());
  const auto members = AskForMembers(*face);
  if (!members.ok()) return FailHot(members.status());
  std::vector<ToldKey> told;
  size_t answered = 0;
  int code = 0;
  for (const Member& member : *members) {
    if (!member.alive) continue;  // it has no clients, or none that get far
    const absl::Status status = AskNode(member.cluster_face, connection, &told);
    status.ok() ? ++answered : code = FailHot(status);
  }
  if (answered > 0) fmt::print("{}", HotKeysText(told, count));
  return code;
}

}  // namespace kindred
