// The segments of a value log, and what each is doing:
//
//   open     an appender writes to it, or not all of its bodies are committed yet
//   sealed   the reclaimer may take it
//   retired  it is empty, and that is synced; a snapshot may still read it
//   spare    its file waits to be used again, under a new number, or to be deleted
//
// A start finds all files sealed. A segment holds about 1/256 of the log, so that neither the
// number of files nor the room for one relocation gets large. A body of more than an eighth of that
// has a segment to itself, which never has dead bytes to reclaim while the body lives.
//
// Any thread; one lock. It does no I/O.
#ifndef KINDRED_VLOG_VALUE_LOG_H_
#define KINDRED_VLOG_VALUE_LOG_H_

#include <atomic>
#include <cstdint>
#include <map>
#include <span>
#include <vector>

#include "base/mutex.h"
#include "vlog/log_disk.h"
#include "vlog/segment_table.h"

namespace kindred {

struct SegmentSizes {
  uint64_t least = uint64_t{16} << 20;
  uint64_t most = uint64_t{1} << 30;  // offsets have 32 bits
};

// The sizes of the files, by segment.
using SegmentFileSizes = std::map<uint64_t, uint64_t>;

class ValueLog {
 public:
  // `files` outlives it.
  ValueLog(SegmentFiles& files, const SegmentFileSizes& found, SegmentTable table,
           SegmentSizes sizes, LogRules rules = {});

  SegmentFiles& files() const { return files_; }
  const LogRules& rules() const { return rules_; }
  uint64_t segment_bytes() const { return segment_bytes_; }  // of the next one

  struct Begun {
    uint64_t segment = 0;
    uint64_t reused = 0;  // see SegmentFiles::Create
    uint64_t capacity = 0;
  };
  // `huge_bytes`: of the one body that it is for; 0: it is for many.
  Begun Begin(uint64_t huge_bytes);
  // These changes are written. A removal retires its segment, so it has to be synced.
  void OnCommitted(std::span<const SegmentChange> changes, std::span<const uint64_t> sealed);

  // Before and after the database is opened again, which may undo unsynced commits for a while.
  void OnMending() { ++mendings_; }
  uint64_t mendings() const { return mendings_; }

  // Keeps the segments that a snapshot refers to. It is made before the snapshot is taken.
  class Pin {
   public:
    explicit Pin(ValueLog& log);
    ~Pin();
    Pin(const Pin&) = delete;
    Pin& operator=(const Pin&) = delete;

    // The snapshot is taken, and will be held for long. It needs no segment that begins from now.
    void Narrow();

   private:
    ValueLog& log_;
    uint64_t id_;
  };

  struct Segment {
    uint64_t number = 0;
    uint64_t bytes = 0;  // of its file
    uint64_t live = 0;
    uint64_t dead = 0;  // that reclaiming would gain
    bool is_open = false;
    bool is_pinned = false;  // for long
  };
  struct Survey {
    std::vector<Segment> segments;  // open and sealed, in ascending order
    uint64_t live_bytes = 0;
    uint64_t dead_bytes = 0;
    uint64_t retired_bytes = 0;
    uint64_t spare_bytes = 0;
    uint64_t written_bytes = 0;  // since the start, with moves
    bool has_snapshots = false;  // that are held for long
  };
  Survey Look();

  // Takes a file out of the spare ones, unless these fit `kept_bytes`. The number 0: none.
  Segment TakeSurplus(uint64_t kept_bytes);

 private:
  struct File {
    uint64_t bytes = 0;
    bool is_open = false;
  };
  struct Retired {
    uint64_t segment;
    uint64_t bytes;
    uint64_t last_pin;
  };

  void FitSegmentBytes() REQUIRES(mutex_);
  void FreeRetired() REQUIRES(mutex_);

  SegmentFiles& files_;
  const SegmentSizes sizes_;
  const LogRules rules_;
  std::atomic<uint64_t> segment_bytes_{0};
  std::atomic<uint64_t> mendings_{0};

  Mutex mutex_;
  SegmentTable table_ GUARDED_BY(mutex_);
  std::map<uint64_t, File> in_use_ GUARDED_BY(mutex_);
  std::vector<Retired> retired_ GUARDED_BY(mutex_);
  std::multimap<uint64_t, uint64_t> spare_ GUARDED_BY(mutex_);  // segments, by their bytes
  std::map<uint64_t, uint64_t> pins_
      GUARDED_BY(mutex_);  // by id, the highest segment that it keeps
  uint64_t last_pin_ GUARDED_BY(mutex_) = 0;
  uint64_t written_bytes_ GUARDED_BY(mutex_) = 0;
};

// The first segment that has live bodies and no file; 0: none.
uint64_t MissingSegment(const SegmentTable& table, const SegmentFileSizes& found);

}  // namespace kindred

#endif  // KINDRED_VLOG_VALUE_LOG_H_
