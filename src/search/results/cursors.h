// The open cursors of one node. A cursor holds the rest of an aggregate's finished result, so later
// writes do not change it.
//
//   batch := total:varint next_id:varint count:varint row:bytes*      the id 0 ends a cursor
//   row   := (name:bytes cell)*
//
// Any thread; one lock.
#ifndef KINDRED_RESULTS_CURSORS_H_
#define KINDRED_RESULTS_CURSORS_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <span>
#include <string>
#include <string_view>
#include <utility>

#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"
#include "base/mutex.h"
#include "schema/argument_reader.h"

namespace kindred::search {

struct Cursor {
  static constexpr uint64_t kIdleMsMax = 300'000;

  // What follows WITHCURSOR. It may Fail.
  static Cursor Parse(ArgumentReader& in);
  std::string TakeBatch(uint64_t id);
  bool is_done() const { return taken_bytes == rows.size(); }

  size_t batch_rows = 1000;
  uint64_t idle_ms = kIdleMsMax;
  uint64_t total = 0;
  std::string rows;  // as in a batch
  size_t taken_bytes = 0;
};

// FT.CURSOR READ|DEL index id [COUNT rows]
struct CursorCommand {
  // `in` is at the command's name. It may Fail.
  explicit CursorCommand(ArgumentReader in);

  bool deletes = false;
  uint64_t id = 0;
  size_t batch_rows = 0;  // 0: as before
};

class Cursors {
 public:
  // Beyond these, Open fails.
  static constexpr size_t kPerIndexMax = 128;
  static constexpr size_t kBytesMax = size_t{256} << 20;

  // The message of a status is a whole RESP error.
  absl::Status Open(uint64_t index_id, uint64_t id, Cursor cursor, uint64_t now_ms);
  // Runs an FT.CURSOR. Returns a batch, or for DEL nothing.
  absl::StatusOr<std::string> Answer(uint64_t index_id, std::span<const std::string_view> args,
                                     uint64_t now_ms);
  // Frees those that are idle, or whose index is gone. It looks once a second.
  void Sweep(uint64_t now_ms, absl::FunctionRef<bool(uint64_t index_id)> exists);

 private:
  struct Entry {
    bool IsIdle(uint64_t now_ms) const { return now_ms > used_ms + cursor.idle_ms; }

    Cursor cursor;
    uint64_t used_ms = 0;
  };

  Mutex mutex_;
  std::map<std::pair<uint64_t, uint64_t>, Entry> open_ GUARDED_BY(mutex_);  // by index and id
  size_t bytes_ GUARDED_BY(mutex_) = 0;
  uint64_t sweep_ms_ GUARDED_BY(mutex_) = 0;
};

}  // namespace kindred::search

#endif  // KINDRED_RESULTS_CURSORS_H_
