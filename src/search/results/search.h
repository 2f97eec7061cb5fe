// One round (results/round.h) of an FT command that reads. Every node that takes part parses the
// same arguments.
//
//   each node:    Parse, Answer
//   coordinator:  Parse, Merge the answers, Supply documents while it demands some, Reply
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
#include "results/cursors.h"
#include "results/round.h"
#include "schema/catalog.h"

namespace kindred::search {

class Search {
 public:
  // What only the caller of Reply knows, and what it gets besides the reply.
  struct Context {
    uint64_t elapsed_ms = 0;
    uint64_t cursor_id = 0;             // an unused one, if it opens_cursor
    std::optional<Cursor> cursor = {};  // the rows that the reply has left for FT.CURSOR
  };

  // args[0] is the command's name, and another names `index`. It keeps no view of them.
  static absl::StatusOr<std::unique_ptr<Search>> Parse(Catalog::Definition index,
                                                       std::span<const std::string_view> args,
                                                       Round round = {});
  virtual ~Search() = default;

  // From TIMEOUT, or the default. Never 0.
  virtual uint64_t timeout_ms() const = 0;
  // Whether Reply takes little time for small answers and documents.
  virtual bool is_light() const { return false; }
  virtual bool opens_cursor() const { return false; }
  // Of FT.CURSOR. The only answer then comes from Cursors::Answer, at the node that has it.
  virtual std::optional<uint64_t> used_cursor() const { return std::nullopt; }

  // A node's partial result. For worker threads.
  absl::StatusOr<std::string> Answer(const IndexView& view) const;
  // Takes all answers, which may be malformed. Its time grows with their size.
  absl::StatusOr<Demand> Merge(std::span<const std::string> answers);
  // Takes a document for each key of the last demand.
  absl::StatusOr<Demand> Supply(std::vector<std::optional<Document>> fetched);
  // Writes one reply, which may be an error. REQUIRES: the last demand was empty
  void Reply(Context& context, ReplyWriter& reply);
  // In place of Reply: the keys of FT.SEARCH's page.
  virtual std::vector<std::string> TakeKeys() { return {}; }

 protected:
  const Documents& documents() const { return documents_; }

 private:
  // These may Fail (tree/tree_stop.h), the last one only before it writes.
  virtual void WriteAnswer(const IndexView& view, ByteWriter& out) const = 0;
  virtual void ReadAnswer(ByteReader& in) = 0;
  virtual void Review(Demand&) {}
  virtual void WriteReply(Context& context, ReplyWriter& reply) = 0;

  std::vector<std::string> demanded_;
  Documents documents_;
};

}  // namespace kindred::search

#endif  // KINDRED_RESULTS_SEARCH_H_
