#include "follow/replication_link.h"

#include <cstdlib>
#include <utility>
#include <vector>

#include "absl/strings/str_split.h"
#include "base/number.h"
#include "base/quoted.h"
#include "fmt/format.h"
#include "system/wall_clock.h"

namespace kindred {
namespace {

constexpr uint64_t kSpoolFileBytes = uint64_t{64} << 20;
// Beyond this the socket is not read, and the master has to buffer.
constexpr uint64_t kSpoolBytesMax = uint64_t{8} << 30;
constexpr int kLinkPollMs = 20;
constexpr uint64_t kAcknowledgeEveryMs = 250;
constexpr uint64_t kSilenceMsMax = 60000;  // Redis's repl-timeout; a master pings every 10 s
constexpr size_t kSyncLineBytesMax = 1024;

// Not /tmp, which is often in memory.
std::string SpoolDirectory() {
  const char* dir = std::getenv("TMPDIR");
  return dir == nullptr || *dir == '\0' ? "/var/tmp" : dir;
}

}  // namespace

ReplicationLink::ReplicationLink(RedisClient client, IsCancelled is_cancelled)
    : name_(client.name()),
      is_cancelled_(std::move(is_cancelled)),
      client_(std::move(client)),
      spool_(SpoolDirectory(), kSpoolFileBytes) {}

ReplicationLink::~ReplicationLink() {
  is_closing_ = true;
  if (receiver_.joinable()) receiver_.join();
}

absl::StatusOr<bool> ReplicationLink::ExemptFromSlotChanges() {
  const CommandWords old_version = {"REPLCONF", "version", "7.2.0"};
  const auto version = client_.Ask(old_version);
  if (!version.ok()) return version.status();
  if ((*version)->type == REDIS_REPLY_ERROR) return true;  // Redis does not wait for replicas.
  // A master drops a replica whose command has a reply.
  const auto replies = client_.Ask({"CLIENT", "REPLY", "ON"});
  if (!replies.ok()) return replies.status();
  if ((*replies)->type == REDIS_REPLY_ERROR) return false;
  RedisClient::Format({"CLIENT", "REPLY", "SKIP"}, &after_sync_);
  RedisClient::Format(old_version, &after_sync_);
  return true;
}

absl::StatusOr<bool> ReplicationLink::Sync(StreamPosition* position) {
  // An old master refuses these options, and does without them. One that refuses the command would
  // not take acknowledgements either.
  const auto options = client_.Ask({"REPLCONF", "capa", "eof", "capa", "psync2"});
  if (!options.ok()) return options.status();
  if (const std::string_view error = StringIn(**options);
      error.starts_with("NOPERM") || error.starts_with("ERR unknown command")) {
    return absl::PermissionDeniedError(ErrorFrom(name_, error).message());
  }
  // Valkey sends an old format to a replica of no version, and fails on what that cannot hold.
  const auto version = client_.Ask({"REPLCONF", "version", "9.0.0"});
  if (!version.ok()) return version.status();
  const bool resumes = !position->id.empty();
  std::string request;
  RedisClient::Format(
      {"PSYNC", resumes ? position->id : "?", std::to_string(resumes ? position->offset + 1 : -1)},
      &request);
  if (absl::Status sent = client_.Send(request); !sent.ok()) return sent;
  receiver_ = std::thread([this] { spool_.Close(Receive()); });

  const auto line = ReadLine();
  if (!line.ok()) return line.status();
  if (line->starts_with('-')) {
    const absl::Status error = ErrorFrom(name_, line->substr(1));
    return absl::IsUnavailable(error) ? error : absl::PermissionDeniedError(error.message());
  }
  const std::vector<std::string> words = absl::StrSplit(*line, ' ');
  if (words[0] == "+CONTINUE" && resumes) {
    if (words.size() > 1) position->id = words[1];
    applied_ = position->offset;
    return false;
  }
  const int64_t offset = words.size() == 3 ? ParseInt64(words[2]).value_or(-1) : -1;
  if (words[0] != "+FULLRESYNC" || offset < 0 || offset > INT64_MAX / 2) return Unexpected(*line);
  *position = {words[1], offset};
  applied_ = 0;
  return true;
}

absl::StatusOr<uint64_t> ReplicationLink::BeginSnapshot() {
  constexpr std::string_view kMarked = "$EOF:";
  const auto line = ReadLine();
  if (!line.ok()) return line.status();
  if (line->starts_with(kMarked)) {
    end_mark_ = line->substr(kMarked.size());
    return uint64_t{0};
  }
  const int64_t bytes = ParseInt64(line->substr(1)).value_or(0);
  if (!line->starts_with('$') || bytes <= 0) return Unexpected(*line);
  snapshot_bytes_ = static_cast<uint64_t>(bytes);
  return snapshot_bytes_;
}

absl::Status ReplicationLink::EndSnapshot(uint64_t consumed_bytes) {
  bool fits = !end_mark_.empty() || consumed_bytes == snapshot_bytes_;
  for (const char expected : end_mark_) {
    const auto byte = ReadByte();
    if (!byte.ok()) return byte.status();
    fits = fits && *byte == expected;
  }
  if (fits) return absl::OkStatus();
  return absl::DataLossError(fmt::format("the snapshot of {} does not end as announced", name_));
}

absl::StatusOr<std::string_view> ReplicationLink::Peek() {
  while (consumed_ == chunk_.size()) {
    if (is_cancelled_()) return absl::CancelledError("interrupted");
    auto bytes = spool_.Read(std::chrono::milliseconds(kLinkPollMs));
    if (!bytes.ok()) return bytes.status();
    chunk_ = *std::move(bytes);
    consumed_ = 0;
  }
  return std::string_view(chunk_).substr(consumed_);
}

absl::StatusOr<char> ReplicationLink::ReadByte() {
  const auto bytes = Peek();
  if (!bytes.ok()) return bytes.status();
  Consume(1);
  return bytes->front();
}

// The next line that is not empty.
absl::StatusOr<std::string> ReplicationLink::ReadLine() {
  std::string line;
  while (line.size() < kSyncLineBytesMax) {
    const auto byte = ReadByte();
    if (!byte.ok()) return byte.status();
    if (*byte == '\n' && !line.empty()) return line;
    if (*byte != '\n' && *byte != '\r') line.push_back(*byte);
  }
  return Unexpected(line);
}

absl::Status ReplicationLink::Unexpected(std::string_view what) const {
  return absl::DataLossError(fmt::format("{} answers PSYNC with {}", name_, Quoted(what)));
}

absl::Status ReplicationLink::Receive() {
  uint64_t heard_ms = SteadyTimeMs(), acknowledged_ms = 0;
  int64_t acknowledged = -1;
  while (!is_closing_) {
    const uint64_t now_ms = SteadyTimeMs();
    const int64_t applied = applied_;
    if (applied >= 0 &&
        (applied != acknowledged || now_ms > acknowledged_ms + kAcknowledgeEveryMs)) {
      acknowledged = applied;
      acknowledged_ms = now_ms;
      std::string message = std::exchange(after_sync_, {});
      RedisClient::Format({"REPLCONF", "ACK", std::to_string(applied)}, &message);
      if (absl::Status sent = client_.Send(message); !sent.ok()) return sent;
    }
    if (spool_.unread_bytes() > kSpoolBytesMax) {
      std::this_thread::sleep_for(std::chrono::milliseconds(kLinkPollMs));
      heard_ms = now_ms;
      continue;
    }
    const auto has_input = client_.WaitForInput(kLinkPollMs);
    if (!has_input.ok()) return has_input.status();
    if (*has_input) {
      heard_ms = now_ms;
      const auto bytes = client_.ReadRaw();
      if (!bytes.ok()) return bytes.status();
      if (absl::Status kept = spool_.Write(*bytes); !kept.ok()) return kept;
    } else if (now_ms > heard_ms + kSilenceMsMax) {
      return absl::UnavailableError(fmt::format("{} has been silent for a minute", name_));
    }
  }
  return absl::CancelledError("closed");
}

}  // namespace kindred
