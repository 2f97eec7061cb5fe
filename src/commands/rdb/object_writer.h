// Writes a collection as an RDB object, for DUMP and for files. A large one can be written in
// slices, so that neither its pages nor its bytes have to be in memory at once.
//
// It throws what the collection throws (tree/tree_stop.h). A value on the stack of one thread.
#ifndef KINDRED_RDB_OBJECT_WRITER_H_
#define KINDRED_RDB_OBJECT_WRITER_H_

#include <cstdint>
#include <string>

#include "absl/functional/function_ref.h"
#include "collection/collection.h"
#include "hashes/hash.h"
#include "rdb/encoding.h"
#include "streams/consumer_group.h"

namespace kindred {

class ObjectWriter {
 public:
  struct Options {
    uint64_t now_ms = 0;  // as in Call
    uint64_t epoch_ms = 0;
    bool has_field_expiry = true;   // of hashes, since Redis 7.4
    bool has_active_times = false;  // of a stream's consumers, since Redis 7.2
    bool has_stream_state = true;   // released entries and producers, since Redis 8.8
    uint64_t slice_elements = UINT64_MAX;
  };

  // `open` is called before each slice, and may discard what it has returned before. It and `out`
  // outlive the writer.
  ObjectWriter(absl::FunctionRef<Collection&()> open, const Options& options, RdbWriter& out);

  RdbType type() const;
  // It is a hash whose fields have all expired.
  bool is_empty() const { return kind_ == Kind::kHash && fields_ == 0; }
  // What follows the type, and in a file the key.
  void Write();

  // What the options have left out.
  bool omits_field_expiry() const {
    return first_expiry_ms_ != kNever && !options_.has_field_expiry;
  }
  bool has_omitted_active_times() const { return has_omitted_active_times_; }
  bool omits_stream_state() const { return uses_stream_state_ && !options_.has_stream_state; }

 private:
  void ForEachSlice(uint64_t size, absl::FunctionRef<void(uint64_t from, uint64_t to)> visit) const;
  void ForEachField(Hash::Visit visit);
  void WriteHash();
  void WriteList();
  void WriteSet();
  void WriteSortedSet();
  void WriteBloomFilter();

  // object_writer_stream.cc
  bool UsesStreamState();
  void WriteStream();
  uint64_t WriteStreamNodes(bool only_counts);
  void WriteGroup(const std::string& name);
  void WritePending(const std::string& group, uint64_t consumer);
  ConsumerGroup OpenGroup(const std::string& name);

  const absl::FunctionRef<Collection&()> open_;
  const Options options_;
  RdbWriter& out_;
  const Kind kind_;
  uint64_t fields_ = 0;  // of a hash
  uint64_t first_expiry_ms_ = kNever;
  bool has_omitted_active_times_ = false;
  bool uses_stream_state_ = false;
};

// The type and the object of a value that is no collection.
RdbType PlainRdbType(Kind kind);
void WritePlainObject(const ValueView& value, RdbWriter& out);

}  // namespace kindred

#endif  // KINDRED_RDB_OBJECT_WRITER_H_
