// Reads all files of an AOF, as often as needed. Every walk ends where the first one has ended, or
// before the incomplete transaction that it has ended in, even if Redis still appends. One thread.
#ifndef KINDRED_IMPORT_AOF_WALK_H_
#define KINDRED_IMPORT_AOF_WALK_H_

#include <cstdint>
#include <string_view>
#include <vector>

#include "absl/functional/function_ref.h"
#include "import/aof_files.h"
#include "import/load_options.h"
#include "rdb/file_parser.h"

namespace kindred {

struct AofCommand {
  std::vector<std::string_view> words;  // translated (import/translation.h); not SELECT
  uint64_t database = 0;
  uint64_t offset = 0;

  // `name` is in lower case.
  bool Is(std::string_view name) const;
  // Word `i` as a database; 0 if it is none.
  uint64_t DatabaseAt(size_t i) const;
  // Whether Kindred has it, and an AOF may hold it. CONFIG and its like are never replayed.
  bool IsKnown() const;
  void ForEachKey(absl::FunctionRef<void(uint64_t database, std::string_view key)> visit) const;
};

class AofWalk {
 public:
  using OnCommand = absl::FunctionRef<absl::Status(AofCommand&)>;

  explicit AofWalk(std::vector<InputFile> files) : files_(std::move(files)) {}

  // Faults of the input name the file, if there are several.
  absl::Status Run(const LoadOptions& options, LoadSummary& summary, RdbVisitor& visitor,
                   OnCommand on_command);

  // Whether Run() has failed only because the last file ends within a command or a transaction.
  bool IsTruncatedEnd(const absl::Status& status) const;

 private:
  absl::Status WalkFile(size_t i, const LoadOptions& options, ByteSource& source,
                        RdbVisitor& visitor, OnCommand on_command);

  std::vector<InputFile> files_;
  std::vector<AofEnd> ends_;  // of the first walk
};

}  // namespace kindred

#endif  // KINDRED_IMPORT_AOF_WALK_H_
