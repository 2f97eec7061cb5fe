// Counts the work of one JSON command. That limits what its paths may cost, and moves a long
// command off the event loop (PageSource::Spend).
//
// A value on the stack of one thread.
#ifndef KINDRED_JSON_JSON_WORK_H_
#define KINDRED_JSON_JSON_WORK_H_

#include <cstddef>
#include <cstdint>

#include "tree/tree_stop.h"
#include "value/pages.h"

namespace kindred {

class JsonWork {
 public:
  // The paths of a command may look at so many values, and more for each byte of its documents.
  static constexpr uint64_t kVisitsBase = 100'000'000;
  static constexpr uint64_t kVisitsPerByte = 8;

  // `source` outlives it. Null: the caller has a thread to itself.
  explicit JsonWork(PageSource* source) : source_(source) {}

  void AllowFor(size_t document_bytes) { visits_left_ += kVisitsPerByte * document_bytes; }

  void Visit(uint64_t count = 1) {
    if (count > visits_left_) Fail("ERR the path takes too many steps for this document");
    visits_left_ -= count;
    Spend(count);
  }
  // To parse or write text, and to copy.
  void ConvertBytes(size_t bytes) { Spend(bytes); }
  void CopyBytes(size_t bytes) { Spend(bytes / kCopiedBytesPerVisit); }

 private:
  static constexpr uint64_t kVisitsPerStep = 8;
  static constexpr uint64_t kCopiedBytesPerVisit = 64;
  static constexpr uint64_t kUntoldVisitsMax = 256;

  void Spend(uint64_t visits) {
    untold_ += visits;
    if (untold_ < kUntoldVisitsMax || source_ == nullptr) return;
    // The run is void then, so nobody sees the error.
    if (!source_->Spend(untold_ / kVisitsPerStep)) Fail("ERR the command takes too long");
    untold_ = 0;
  }

  PageSource* const source_;
  uint64_t visits_left_ = kVisitsBase;
  uint64_t untold_ = 0;
};

}  // namespace kindred

#endif  // KINDRED_JSON_JSON_WORK_H_
