// Loads a large value from RDB into a Kindred: it brings the parts into the order in which they are
// written (import/part_writer.h), and checks the result. The key is visible meanwhile, and gets its
// expiry time last.
//
// A list, set, hash or sorted set is gathered in memory up to a limit. If it ends there, it is one
// RESTORE, which builds its trees bottom-up, and whose reply is not awaited. Beyond the limit it is
// added in the order of its pages (import/page_order.h), so its trees still grow page by page. A
// sorted set is sent once for each of its two orders, with ZBUILD; or with ZADD, if the target
// refuses that. A list is not gathered if the rate is limited.
//
// In RDB a stream's groups follow its entries, and a Bloom filter's layout follows its bits. They
// have to be written first, so the requests for the rest wait in a temporary file.
//
// The target may evict the key between two parts, and the next part would create it anew. Finish()
// then fails.
//
// One thread.
#ifndef KINDRED_IMPORT_LARGE_VALUE_H_
#define KINDRED_IMPORT_LARGE_VALUE_H_

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "import/input_file.h"
#include "import/load_options.h"
#include "import/page_order.h"
#include "import/part_writer.h"
#include "import/retrying_client.h"
#include "rdb/object.h"

namespace kindred {

class LargeValue {
 public:
  LargeValue(RetryingClient& target, const LoadOptions& options, std::string key);
  LargeValue(const LargeValue&) = delete;

  // Both may take the part's elements.
  absl::Status Add(RdbObject& part);
  absl::Status Finish(RdbObject& last_part, uint64_t expires_ms,
                      const RetryingClient::OnRejected& on_rejected);
  // Deletes what has been written.
  absl::Status Abandon();

 private:
  template <typename Request = RetryingClient::Words>
  absl::Status SendInOrder(const Request& request, RetryingClient::Harmless harmless = {});
  absl::Status SendOrSpool(const PartWriter::Request& request);
  void NoteFirstByte(std::string_view bytes);
  absl::Status Gather(RdbObject& part);
  absl::Status FinishUnordered(Kind kind);
  absl::Status WriteOrSort(const RdbObject& part);
  absl::Status SendSorted(PageOrder& order, size_t elements_max, PageOrder::OnPiece send);
  absl::Status AddElements(const RdbObject& part);
  void NoteFirstField(const RdbObject& part);
  absl::Status BuildSortedSet();
  absl::Status BuildTree(PageOrder& order, std::string_view name);
  absl::Status Spool(const RetryingClient::Transaction& transaction);
  absl::Status SendSpooled();
  absl::Status CheckWhole(Kind kind);
  absl::Status CheckSize(Kind kind);
  absl::Status CheckFirstByte();
  absl::Status CheckFirstFields();

  RetryingClient& target_;
  const LoadOptions& options_;
  const std::string key_;
  PartWriter writer_;
  bool has_written_ = false;
  bool is_spooling_ = false;
  uint64_t size_ = 0;  // elements, or bytes of a string
  // A string that is created anew has the right size, but begins with zeros.
  std::optional<uint64_t> first_nonzero_offset_;
  char first_nonzero_byte_ = 0;
  // The size of a hash says nothing if fields expire. Of each request, this has the field that
  // lives longest, if it outlives all before it. The first that has not expired must be there.
  std::vector<DumpedField> first_fields_;  // without values
  std::vector<RdbObject> gathered_;
  size_t gathered_bytes_ = 0;
  PageOrder by_hash_{PageOrder::Order::kByHash}, by_score_{PageOrder::Order::kByScore};
  std::optional<InputFile> spool_;  // (commands:length bytes:string)*, as in rdb/encoding.h
};

absl::Status EvictedWhileWritten(std::string_view key);

}  // namespace kindred

#endif  // KINDRED_IMPORT_LARGE_VALUE_H_
