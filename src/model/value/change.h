// What a write does to a key: it gives it a value, applies a *delta* to the one that it has, or
// deletes it. A command's handler returns it, the primary sends it to the other replicas, and all
// of them make the key's next version of it. A delta travels as it is, however large the value; a
// replica that lacks its base asks for the whole value.
//
// A plain value; whoever holds it owns it.
#ifndef KINDRED_VALUE_CHANGE_H_
#define KINDRED_VALUE_CHANGE_H_

#include <cstdint>
#include <string>

#include "base/bytes.h"
#include "causal/record.h"
#include "value/pages.h"
#include "value/value.h"

namespace kindred {

struct Change {
  // The numbers are part of the messages.
  enum class What : uint8_t { kNone = 0, kPut = 1, kDelta = 2, kDelete = 3 };

  What what = What::kNone;
  Kind kind = Kind::kTombstone;  // kPut, kDelta: of the value
  uint64_t expires_ms = kNever;  // kPut, kDelta: of the value from now on; absolute
  SharedBytes bytes;             // kPut: the value's; kDelta: operations of its type, maybe none

  static Change None() { return {}; }
  // Returned also where there is no value: a newest version that is dead may hide siblings that a
  // client's context asks to replace.
  static Change Delete() { return {What::kDelete, Kind::kTombstone, kNever, {}}; }
  static Change Put(Value value) {
    return {What::kPut, value.kind, value.expires_ms, std::move(value.payload)};
  }
  static Change Expire(const ValueView& value, uint64_t expires_ms) {
    return {What::kDelta, value.kind, expires_ms, {}};
  }
  static Change Elements(const ValueView& value, std::string operations) {
    return {What::kDelta, value.kind, value.expires_ms, std::move(operations)};
  }

  // Does `next` behind this one. REQUIRES: it was made for what this one makes.
  void Add(Change next);

  // Turns a delta into the whole value that results from it. False: it was made for another one.
  bool Complete(const Version* newest);

  bool operator==(const Change&) const = default;

  //   change := what:u8 [kind:u8 expires_ms:u64 bytes]       what follows is there for a value
  void Encode(ByteWriter& out) const;
  static bool Decode(ByteReader& in, Change* out);
};

// The version that a change makes. REQUIRES: it is no delta, and changes something.
Version VersionOf(const Dot& dot, Change change, bool guarded, bool renamed = false,
                  uint64_t written = 0);
// The change that makes this version whatever was there.
Change ChangeOf(const Version& version);

// What a key holds while commands run on it one after the other, each on what those before it have
// left. The record outlives it.
class Draft {
 public:
  Draft(const Record& record, uint64_t now_ms)
      : record_(&record), base_(NewestLive(record, now_ms)), exists_(base_ != nullptr) {}

  const Record& record() const { return *record_; }
  // Null: the key does not exist. Good until the next call.
  const ValueView* value();

  // `buries`: to delete what does not exist is a change, as it has siblings.
  void Take(Change next, bool buries = false);
  bool changed() const { return change_.what != Change::What::kNone; }
  // Of all that was taken.
  size_t change_bytes() const { return change_.bytes.size() + page_bytes_; }
  Change TakeChange() { return std::move(change_); }

  // Its siblings could not be merged into it, so that a change of its elements would drop theirs.
  // That lasts until the value is replaced.
  bool has_unmerged_edits() const { return has_unmerged_edits_; }
  void NoteUnmergedEdits() { has_unmerged_edits_ = true; }

  // Of the collection that it holds now; they go when another value is taken. The caller that takes
  // the change has to write these with it.
  const PageChanges& pages() const { return pages_; }
  // Behind the change that they belong to.
  void TakePages(PageChanges next);

 private:
  const Record* record_;
  const Version* base_;
  bool exists_;
  bool has_unmerged_edits_ = false;
  Change change_;
  // The base's bytes after so much of the operations. Made only if somebody looks.
  std::string changed_;
  SharedBytes edited_;  // in its place, for a string
  size_t operated_ = 0;
  ValueView view_;
  PageChanges pages_;
  size_t page_bytes_ = 0;
};

}  // namespace kindred

#endif  // KINDRED_VALUE_CHANGE_H_
