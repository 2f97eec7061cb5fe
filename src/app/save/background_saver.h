// Runs SAVE, BGSAVE and SYNC in the background. It exports the cluster through an internal
// connection to its own node, and gives up before the node's disk would be too full for writes.
//
// Any thread; one lock. Its owner destroys it after the loops have ended.
#ifndef KINDRED_SAVE_BACKGROUND_SAVER_H_
#define KINDRED_SAVE_BACKGROUND_SAVER_H_

#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <thread>

#include "backup/rdb_export.h"
#include "base/mutex.h"
#include "session/rdb_saver.h"

namespace kindred {

class BackgroundSaver final : public RdbSaver {
 public:
  struct Deps {
    std::string dir;
    std::string file_name;  // empty: there is none
    std::function<absl::StatusOr<RedisClient>()> connect;
    std::function<uint64_t()> room_bytes;  // RocksStore::RoomBytes
    std::function<uint64_t()> writes;      // commands since the start
  };
  explicit BackgroundSaver(Deps deps);
  ~BackgroundSaver() override;

  // Cancels all jobs, and waits for their threads. REQUIRES: the loops still run
  void Stop();

  bool Start(Job job) override;
  bool CancelSave() override;
  bool has_file() const override { return !deps_.file_name.empty(); }
  Figures figures() const override;

 private:
  void RunSave(const Job& job);
  absl::StatusOr<ExportSummary> WriteFile();
  void RunStream(const Job& job);
  // Calls `begin` with the file's length, and then sends the file.
  absl::StatusOr<ExportSummary> ExportWithLength(const SnapshotSource& source,
                                                 const ByteSink& begin, const ByteSink& send,
                                                 const JobControl& control);
  absl::Status MayGoOn(uint64_t bytes);  // and write so much
  void NoteOmitted(const ExportSummary& summary);

  // Saves have one thread and streams another, so that a slow client holds up no save.
  struct Lane {
    std::thread thread;
    std::shared_ptr<BytePipe> reply;
    bool is_busy = false;
  };

  const Deps deps_;
  std::atomic<bool> is_stopping_{false};
  std::atomic<bool> is_save_cancelled_{false};
  std::atomic<uint64_t> had_room_us_{0};
  mutable Mutex mutex_;
  Lane save_ GUARDED_BY(mutex_);
  Lane stream_ GUARDED_BY(mutex_);
  Figures figures_ GUARDED_BY(mutex_);
  uint64_t begun_s_ GUARDED_BY(mutex_) = 0;       // of the running save
  uint64_t saved_writes_ GUARDED_BY(mutex_) = 0;  // Deps::writes when the last good save began
};

}  // namespace kindred

#endif  // KINDRED_SAVE_BACKGROUND_SAVER_H_
