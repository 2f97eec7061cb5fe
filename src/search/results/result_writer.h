// The reply of FT.SEARCH and FT.AGGREGATE: in RESP2 a flat array behind the total, in RESP3 a map.
//
// A value on the stack of one thread.
#ifndef KINDRED_RESULTS_RESULT_WRITER_H_
#define KINDRED_RESULTS_RESULT_WRITER_H_

#include <cstddef>
#include <cstdint>
#include <string_view>

#include "resp/reply_writer.h"

namespace kindred::search {

class ResultWriter {
 public:
  // Each of the `results` has so many `parts`.
  ResultWriter(ReplyWriter& reply, uint64_t total, size_t results, size_t parts);

  void BeginResult();
  // The caller writes its value.
  ReplyWriter& Part(std::string_view name);
  void EndResult();
  void Finish();

 private:
  bool has_maps() const { return reply_.protocol() == 3; }

  ReplyWriter& reply_;
  const uint64_t total_;
  const size_t parts_;
};

}  // namespace kindred::search

#endif  // KINDRED_RESULTS_RESULT_WRITER_H_
