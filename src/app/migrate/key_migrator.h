// Runs MIGRATE, each on a thread of its own. Redis stops all other commands meanwhile. Here the
// keys are watched instead: one that has changed since it was read is sent again, and is deleted
// only if the target has its last value.
//
// Any thread; one lock. Its owner destroys it after the loops have ended.
#ifndef KINDRED_MIGRATE_KEY_MIGRATOR_H_
#define KINDRED_MIGRATE_KEY_MIGRATOR_H_

#include <array>
#include <functional>
#include <thread>

#include "base/mutex.h"
#include "session/migration.h"
#include "tools/redis_client.h"

namespace kindred {

class KeyMigrator {
 public:
  // `connect` leads to this node.
  explicit KeyMigrator(std::function<absl::StatusOr<RedisClient>()> connect)
      : connect_(std::move(connect)) {}
  ~KeyMigrator() { Stop(); }

  // False: all threads are busy.
  bool Start(Migration migration);
  // Ends the waits for targets, and waits for the threads. REQUIRES: the loops still run
  void Stop();

 private:
  static constexpr size_t kThreadsMax = 16;

  struct Lane {
    std::thread thread;
    bool is_busy = false;
    RedisClient* target = nullptr;
  };

  // Returns the client's reply.
  std::string Run(const Migration& migration, Lane& lane);
  void NoteTarget(Lane& lane, RedisClient* target);

  const std::function<absl::StatusOr<RedisClient>()> connect_;
  Mutex mutex_;
  std::array<Lane, kThreadsMax> lanes_ GUARDED_BY(mutex_);
  bool is_stopping_ GUARDED_BY(mutex_) = false;
};

}  // namespace kindred

#endif  // KINDRED_MIGRATE_KEY_MIGRATOR_H_
