// One FT.SEARCH, FT.AGGREGATE, FT.TAGVALS or FT.INFO. Every node that takes part parses the same
// arguments.
//
//   each node:    Parse, Answer
//   coordinator:  Parse, Merge the answers, fetch the documents if it needs them, Reply
//
// The message of a status is a whole RESP error. Used by one thread at a time, but Answer may run
// on several.
#ifndef KINDRED_RESULTS_SEARCH_H_
#define KINDRED_RESULTS_SEARCH_H_

#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "base/bytes.h"
#include "index/index_view.h"
#include "resp/reply_writer.h"
#include "schema/catalog.h"

namespace kindred::search {

class Search {
 public:
  // args[0] is the command's name, and args[1] names `index`. It keeps no view of them.
  static absl::StatusOr<std::unique_ptr<Search>> Parse(Catalog::Definition index,
                                                       std::span<const std::string_view> args);
  virtual ~Search() = default;

  // Of the index as it was parsed. It can answer only from data in that format.
  IndexFormat format() const { return format_; }
  // From TIMEOUT, or the default. Never 0.
  virtual uint64_t timeout_ms() const = 0;
  virtual bool needs_documents() const = 0;
  // Whether Reply takes little time for small answers and documents.
  virtual bool is_light() const { return false; }

  // A node's partial result. For worker threads.
  absl::StatusOr<std::string> Answer(const IndexView& view) const;
  // Takes all answers, which may be malformed, and returns the keys of the page. Its time grows
  // with their size.
  absl::StatusOr<std::vector<std::string>> Merge(std::span<const std::string> answers);
  // Writes one reply, which may be an error. If it needs_documents, `documents` has one for each
  // key that Merge has returned.
  void Reply(std::span<const std::optional<Document>> documents, ReplyWriter& reply);

 private:
  // These may Fail (tree/tree_stop.h), the last one only before it writes.
  virtual void WriteAnswer(const IndexView& view, ByteWriter& out) const = 0;
  virtual void ReadAnswer(ByteReader& in) = 0;
  virtual std::vector<std::string> FinishMerge() = 0;
  virtual void WriteReply(std::span<const std::optional<Document>> documents,
                          ReplyWriter& reply) = 0;

  IndexFormat format_ = IndexFormat::kNumbered;
};

}  // namespace kindred::search

#endif  // KINDRED_RESULTS_SEARCH_H_
