#include "migrate/key_migrator.h"

#include <algorithm>
#include <set>
#include <span>
#include <utility>
#include <vector>

#include "resp/reply_writer.h"

namespace kindred {
namespace {

constexpr size_t kMigratedKeysAtOnce = 64;
constexpr size_t kMigratedBytesAtOnce = size_t{16} << 20;
constexpr int kMigrateAttemptsMax = 8;
constexpr int kMigrateConnectMsMax = 5000;  // so long Stop may have to wait

// The message of each status here is the client's error.
absl::Status MigrateError(std::string_view error) { return absl::AbortedError(std::string(error)); }

class KeyTransfer {
 public:
  using Keys = std::span<const std::string>;

  KeyTransfer(const Migration& migration, RedisClient& source,
              std::function<absl::StatusOr<RedisClient*>()> connect)
      : migration_(migration), source_(source), connect_(std::move(connect)) {}

  // False: none of the keys exists.
  absl::StatusOr<bool> Run() {
    absl::Status status = AskSource({"SELECT", std::to_string(migration_.from_db)}).status();
    for (Keys rest = migration_.keys; status.ok() && !rest.empty();) {
      absl::StatusOr<size_t> count = MoveSome(rest);
      status = count.status();
      rest = rest.subspan(count.value_or(0));
    }
    status.Update(refusal_);
    return status.ok() ? absl::StatusOr<bool>(target_ != nullptr) : status;
  }

 private:
  // What the target is to do for a key.
  struct Write {
    const std::string* key = nullptr;
    std::string command;
  };

  // Returns how many it has dealt with. After a conflict it takes one, so that others cannot fail
  // for it again.
  absl::StatusOr<size_t> MoveSome(Keys keys) {
    for (int attempt = 0; attempt < kMigrateAttemptsMax; ++attempt) {
      std::vector<Write> writes;
      absl::StatusOr<size_t> count =
          Read(keys.first(attempt > 0 ? 1 : std::min(keys.size(), kMigratedKeysAtOnce)), &writes);
      if (!count.ok()) return count;
      std::vector<std::string> deletion = {"DEL"};
      if (absl::Status status = Send(writes, &deletion); !status.ok()) return status;
      const absl::StatusOr<bool> is_done = Delete(deletion);
      if (!is_done.ok()) return is_done.status();
      if (*is_done) return count;
    }
    return MigrateError("TRYAGAIN a key keeps changing; it stays here, and the target has a copy");
  }

  absl::StatusOr<size_t> Read(Keys keys, std::vector<Write>* writes) {
    size_t count = 0;
    for (size_t bytes = 0; count < keys.size() && bytes < kMigratedBytesAtOnce; ++count) {
      const std::string& key = keys[count];
      if (!migration_.copies) {
        if (const auto watched = AskSource({"WATCH", key}); !watched.ok()) return watched.status();
      }
      const auto payload = AskSource({"DUMP", key}), ttl = AskSource({"PTTL", key});
      if (!payload.ok() || !ttl.ok()) return payload.ok() ? ttl.status() : payload.status();
      const int64_t ttl_ms = (*ttl)->integer;
      Write write = {&key, {}};
      if ((*payload)->type == REDIS_REPLY_STRING && ttl_ms != -2) {
        const std::string ms = std::to_string(ttl_ms == -1 ? 0 : std::max<int64_t>(ttl_ms, 1));
        std::vector<std::string_view> words = {"RESTORE", key, ms, StringIn(**payload)};
        if (migration_.replaces || copied_.contains(&key)) words.emplace_back("REPLACE");
        RedisClient::Format(words, &write.command);
      } else if (copied_.contains(&key)) {
        RedisClient::Format({"DEL", key}, &write.command);
      }
      bytes += write.command.size();
      if (!write.command.empty()) writes->push_back(std::move(write));
    }
    return count;
  }

  // Adds the keys that the target has taken to `deletion`.
  absl::Status Send(const std::vector<Write>& writes, std::vector<std::string>* deletion) {
    if (writes.empty()) return absl::OkStatus();
    if (absl::Status status = OpenTarget(); !status.ok()) return status;
    for (const Write& write : writes) {
      if (!target_->Send(write.command).ok())
        return MigrateError("IOERR error or timeout writing to target instance");
    }
    for (const Write& write : writes) {
      absl::Status status = StatusAtTarget(target_->Receive());
      if (absl::IsUnavailable(status)) return status;
      refusal_.Update(status);
      if (!status.ok() || migration_.copies) continue;
      copied_.insert(write.key);
      deletion->push_back(*write.key);
    }
    return absl::OkStatus();
  }

  // False: a key has changed.
  absl::StatusOr<bool> Delete(const std::vector<std::string>& deletion) {
    const bool is_needed = deletion.size() > 1;
    auto reply = AskSource({is_needed ? "MULTI" : "UNWATCH"});
    if (is_needed && reply.ok()) reply = AskSource(deletion);
    if (is_needed && reply.ok()) reply = AskSource({"EXEC"});
    if (!reply.ok()) return reply.status();
    return (*reply)->type != REDIS_REPLY_NIL;
  }

  absl::Status OpenTarget() {
    if (target_ != nullptr) return absl::OkStatus();
    const absl::StatusOr<RedisClient*> target = connect_();
    if (!target.ok()) return MigrateError("IOERR error or timeout connecting to the client");
    target_ = *target;
    absl::Status status;
    if (!migration_.login.empty()) status = StatusAtTarget(target_->Ask(migration_.login));
    if (!status.ok()) return status;
    return StatusAtTarget(target_->Ask({"SELECT", std::to_string(migration_.to_db)}));
  }

  static absl::Status StatusAtTarget(const absl::StatusOr<RedisClient::Reply>& reply) {
    if (!reply.ok())
      return absl::UnavailableError("IOERR error or timeout reading to target instance");
    if ((*reply)->type != REDIS_REPLY_ERROR) return absl::OkStatus();
    return MigrateError("ERR Target instance replied with error: " +
                        std::string(StringIn(**reply)));
  }

  absl::StatusOr<RedisClient::Reply> AskSource(const std::vector<std::string>& command) {
    auto reply = source_.Ask(command);
    if (!reply.ok()) return MigrateError("ERR the node is stopping");
    if ((*reply)->type == REDIS_REPLY_ERROR) return MigrateError(StringIn(**reply));
    return reply;
  }

  const Migration& migration_;
  RedisClient& source_;
  const std::function<absl::StatusOr<RedisClient*>()> connect_;
  RedisClient* target_ = nullptr;        // until a key is found
  std::set<const std::string*> copied_;  // whose copies are this command's own
  absl::Status refusal_;                 // the target's first
};

}  // namespace

bool KeyMigrator::Start(Migration migration) {
  std::lock_guard lock(mutex_);
  Lane* const lane = std::ranges::find(lanes_, false, &Lane::is_busy);
  if (lane == lanes_.end() || is_stopping_) return false;
  if (lane->thread.joinable()) lane->thread.join();  // it has nothing left to wait for
  lane->is_busy = true;
  lane->thread = std::thread([this, lane, migration = std::move(migration)] {
    const std::string reply = Run(migration, *lane);
    std::lock_guard ending(mutex_);
    lane->is_busy = false;
    migration.reply->Write(reply);
    migration.reply->Close(BytePipe::State::kComplete);
  });
  return true;
}

void KeyMigrator::Stop() {
  std::vector<std::thread> threads;
  {
    std::lock_guard lock(mutex_);
    is_stopping_ = true;
    for (Lane& lane : lanes_) {
      if (lane.target != nullptr) lane.target->Interrupt();
      if (lane.thread.joinable()) threads.push_back(std::move(lane.thread));
    }
  }
  for (std::thread& thread : threads) thread.join();
}

void KeyMigrator::NoteTarget(Lane& lane, RedisClient* target) {
  std::lock_guard lock(mutex_);
  lane.target = target;
  if (target != nullptr && is_stopping_) target->Interrupt();
}

std::string KeyMigrator::Run(const Migration& migration, Lane& lane) {
  absl::StatusOr<RedisClient> source = connect_(), target;
  const auto connect = [&]() -> absl::StatusOr<RedisClient*> {
    if (migration.port < 1 || migration.port > UINT16_MAX) return absl::UnavailableError("no port");
    // With credentials, if empty ones, it takes no password from the environment.
    target = RedisClient::Connect({migration.host, migration.port},
                                  std::min(migration.timeout_ms, kMigrateConnectMsMax), {},
                                  Credentials());
    if (!target.ok()) return target.status();
    target->set_timeout_ms(migration.timeout_ms);
    NoteTarget(lane, &*target);
    return &*target;
  };
  const absl::StatusOr<bool> has_keys = source.ok() ? KeyTransfer(migration, *source, connect).Run()
                                                    : MigrateError("ERR the node is stopping");
  NoteTarget(lane, nullptr);
  std::string reply;
  ReplyWriter writer(&reply, 2);
  has_keys.ok() ? writer.Simple(*has_keys ? "OK" : "NOKEY")
                : writer.Error(std::string(has_keys.status().message()));
  return reply;
}

}  // namespace kindred
