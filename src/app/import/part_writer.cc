#include "import/part_writer.h"

#include <algorithm>
#include <deque>

#include "fmt/format.h"
#include "import/translation.h"
#include "rdb/encoding.h"
#include "rdb/object_payloads.h"

namespace kindred {

// Only RESTORE can create a stream's groups exactly: no command sets a consumer's times, or makes a
// deleted entry pending.
absl::Status PartWriter::Begin(const RdbObject& head) {
  const RdbType stream_type = server_ == Server::kRedis ? RdbType::kStream2 : RdbType::kStream5;
  if (head.kind == Kind::kStream)
    return send_({{"RESTORE", key_, "0", EmptyStreamPayload(head, stream_type), "REPLACE"}});
  if (head.kind != Kind::kBloom) return absl::OkStatus();
  return send_({{"DEL", key_}, {"BF.LOADCHUNK", key_, "1", head.bloom.Encode()}});
}

absl::Status PartWriter::Add(const RdbObject& part) {
  const uint64_t offset = std::exchange(size_, size_ + part.ElementCount() + part.string.size());
  if (size_ == offset) return absl::OkStatus();
  if (part.kind == Kind::kString)
    return send_({{"SETRANGE", key_, std::to_string(offset), part.string}});
  if (part.kind == Kind::kJson) return send_({{"JSON.SET", key_, "$", part.string}});
  if (part.kind == Kind::kList) return AddToList(part, offset);
  if (part.kind == Kind::kStream) return AddEntries(part);
  if (part.kind != Kind::kBloom) return AddUnordered(part);
  if (part.string.find_first_not_of('\0') == std::string::npos) return absl::OkStatus();
  return send_({{"BF.LOADCHUNK", key_, std::to_string(size_ + 1), part.string}});
}

absl::Status PartWriter::End(const RdbObject& head) {
  if (head.kind != Kind::kStream) return absl::OkStatus();
  const Stream::Counters& counters = head.counters;
  return send_({{"XSETID", key_, counters.last_id.ToString(), "ENTRIESADDED",
                 std::to_string(counters.entries_added), "MAXDELETEDID",
                 std::min(counters.max_deleted_id, counters.last_id).ToString()}});
}

// The first command removes what an earlier attempt has pushed.
absl::Status PartWriter::AddToList(const RdbObject& part, uint64_t offset) {
  const std::string last = std::to_string(offset - 1);
  Request request = offset == 0 ? Request{{"DEL", key_}, {"RPUSH", key_}}
                                : Request{{"LTRIM", key_, "0", last}, {"RPUSHX", key_}};
  request[1].insert(request[1].end(), part.elements.begin(), part.elements.end());
  return send_(request);
}

// Redis 7.4 has no HSETEX, which is faster than HSET and HPEXPIREAT.
absl::Status PartWriter::AddUnordered(const RdbObject& part) {
  const char* name = part.kind == Kind::kSet ? "SADD" : part.kind == Kind::kHash ? "HSET" : "ZADD";
  Request request = {{name, key_}};
  std::deque<std::string> numbers;
  request[0].insert(request[0].end(), part.elements.begin(), part.elements.end());
  for (const auto& [member, score] : part.members)
    request[0].insert(request[0].end(), {numbers.emplace_back(fmt::format("{}", score)), member});
  for (const DumpedField& field : part.fields) {
    if (field.expires_ms == kNever || server_ == Server::kRedis)
      request[0].insert(request[0].end(), {field.name, field.value});
    if (field.expires_ms == kNever) continue;
    const std::string& time = numbers.emplace_back(
        std::to_string(std::min<uint64_t>(field.expires_ms, kLastFieldExpiryMs)));
    if (server_ == Server::kRedis) {
      request.push_back({"HPEXPIREAT", key_, time, "FIELDS", "1", field.name});
    } else {
      request.push_back({"HSETEX", key_, "PXAT", time, "FIELDS", "1", field.name, field.value});
    }
  }
  if (request[0].size() == 2) request.erase(request.begin());
  return send_(request);
}

absl::Status PartWriter::AddEntries(const RdbObject& part) {
  Request request;
  std::deque<std::string> ids;
  for (const DumpedEntry& entry : part.entries) {
    request.push_back({"XADD", key_, "NOMKSTREAM", ids.emplace_back(entry.id.ToString())});
    request.back().insert(request.back().end(), entry.words.begin(), entry.words.end());
  }
  return send_(request);
}

}  // namespace kindred
