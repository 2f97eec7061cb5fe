// Reads one value of a running Redis or Kindred in pages, with ordinary commands, so that the
// server is not held up and any size fits. It does no I/O: it gives the next command, and turns the
// reply into a part of the value. A value that changes meanwhile gets pages of different moments.
//
// Of a stream it reads only the entries. A Bloom filter's first part is its layout. One thread.
#ifndef KINDRED_FOLLOW_PAGE_READER_H_
#define KINDRED_FOLLOW_PAGE_READER_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "follow/pipeline.h"
#include "rdb/object.h"

namespace kindred {

class PageReader {
 public:
  struct Options {
    // Elements of a page. After the first, their number is fitted to their size.
    uint64_t first_count = 0;
    uint64_t count_max = 0;
    bool reads_field_expiry = false;
    // A list or a stream may grow faster than it is read.
    uint64_t length_max = UINT64_MAX;
    StreamId last_id = kStreamIdMax;
  };

  // `key` outlives it.
  PageReader(const std::string& key, Kind kind, const Options& options)
      : key_(key), kind_(kind), options_(options), count_(options.first_count) {}

  // REQUIRES: !has_ended()
  CommandWords Question() const;
  // The part may be empty. REQUIRES: `reply` answers Question(), and is no error
  RdbObject Take(const redisReply& reply);

  bool has_ended() const { return is_last_page_ && fields_.empty(); }
  // The elements or bytes of all parts so far.
  uint64_t offset() const { return offset_; }

 private:
  CommandWords Range(const char* name, uint64_t count) const;
  void TakeScanned(const redisReply& page, RdbObject& part);
  void TakeFieldExpiry(const redisReply& times, RdbObject& part);
  void TakeEntries(const redisReply& page, RdbObject& part);
  void TakeBloomChunk(const redisReply& page, RdbObject& part);

  const std::string& key_;
  const Kind kind_;
  const Options options_;
  uint64_t count_;  // of the next page
  uint64_t offset_ = 0;
  std::string cursor_ = "0";         // or a Bloom filter's iterator, or a stream's next id
  std::vector<DumpedField> fields_;  // that wait for their expiry times
  bool is_last_page_ = false;
};

// Of an answer to TYPE. Nothing: the key does not exist, or Kindred lacks its type.
std::optional<Kind> KindOfType(std::string_view type);
// Whether the error of a read means that the key was deleted or replaced since an earlier read.
bool SaysKeyHasChanged(std::string_view error);
size_t BytesInReply(const redisReply& reply);
StreamId StreamIdIn(const redisReply& reply);

}  // namespace kindred

#endif  // KINDRED_FOLLOW_PAGE_READER_H_
