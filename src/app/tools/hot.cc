#include "tools/hot.h"

#include <signal.h>

#include <cstdlib>
#include <string_view>
#include <vector>

#include "fmt/format.h"
#include "tools/hot_keys_text.h"
#include "tools/interrupt.h"
#include "tools/members.h"

namespace kindred {
namespace {

constexpr int kHotTimeoutMs = 5000;

// All that a node has: a key may be hot only when what several nodes say of it is added up.
constexpr const char* kAll = "1000000";

std::string TextOf(const redisReply& fields, std::string_view name) {
  return std::string(StringIn(FieldIn(fields, name)));
}

ToldKey KeyOf(const redisReply& fields) {
  ToldKey key;
  key.key = TextOf(fields, "key");
  key.db = FieldIn(fields, "db").integer;
  key.slot = FieldIn(fields, "slot").integer;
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
    return absl::UnavailableError(
        fmt::format("{}:{} answers: {}", face.host, face.port, StringIn(keys)));
  }
  for (const redisReply* key : ElementsIn(keys)) told->push_back(KeyOf(*key));
  return absl::OkStatus();
}

}  // namespace

int RunHot(const std::string& address, size_t count, const ConnectionOptions& connection) {
  signal(SIGPIPE, SIG_IGN);  // a node that hangs up is an error, which is told
  const auto where = ParseHostAndPort(address);
  if (!where.ok()) return ReportFailure(where.status());
  auto face = ConnectToClusterFace(*where, kHotTimeoutMs, connection);
  if (!face.ok()) return ReportFailure(face.status());
  const auto members = AskForMembers(*face);
  if (!members.ok()) return ReportFailure(members.status());
  std::vector<ToldKey> told;
  size_t answered = 0;
  int code = 0;
  for (const Member& member : *members) {
    if (!member.alive) continue;  // it has no clients, or none that get far
    const absl::Status status = AskNode(member.cluster_face, connection, &told);
    status.ok() ? ++answered : code = ReportFailure(status);
  }
  if (answered > 0) fmt::print("{}", HotKeysText(told, count));
  return code;
}

}  // namespace kindred
