// The search indexes that a file leaves behind. They are gathered and defined last, so that the
// target builds them in the background. An index is derived from the keys, so one that the target
// rejects is reported, and does not fail the import. One thread.
#ifndef KINDRED_IMPORT_IMPORTED_INDEXES_H_
#define KINDRED_IMPORT_IMPORTED_INDEXES_H_

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "import/load_options.h"
#include "import/retrying_client.h"

namespace kindred {

// In Kindred's own RDB files: the commands that define its indexes, in RESP.
inline constexpr std::string_view kIndexesAuxField = "kindred-indexes";

// The public form of a command on definitions, as Redis logs and replicates it: FT.CREATE for
// _FT._CREATEIFNX. Nothing: it is no such command.
std::optional<RetryingClient::Command> IndexCommandOf(RetryingClient::Words words);

// It may have run before. FailedPrecondition: the target rejects it. REQUIRES: from IndexCommandOf
absl::Status SendIndexCommand(RetryingClient& target, int64_t db,
                              const RetryingClient::Command& command);

class ImportedIndexes {
 public:
  // False: it is no command on definitions.
  bool Add(int64_t db, RetryingClient::Words words);
  void AddScript(std::string_view resp);
  void Clear() { commands_.clear(); }
  absl::Status SendTo(RetryingClient& target, const LoadOptions& options,
                      LoadSummary& summary) const;

 private:
  std::vector<std::pair<int64_t, RetryingClient::Command>> commands_;
};

}  // namespace kindred

#endif  // KINDRED_IMPORT_IMPORTED_INDEXES_H_
