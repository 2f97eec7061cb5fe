#include "import/aof_walk.h"

#include <algorithm>

#include "absl/strings/match.h"
#include "base/number.h"
#include "command/handler_tools.h"
#include "command/table.h"
#include "families/families.h"
#include "fmt/format.h"
#include "import/imported_indexes.h"
#include "import/metered_source.h"
#include "import/translation.h"

namespace kindred {
namespace {

const CommandRow* DataRowOf(Args words) {
  static const CommandTable table(DataCommandFamilies());
  return table.FindFor(words);
}

}  // namespace

bool AofCommand::Is(std::string_view name) const { return SameWord(words.front(), name); }

uint64_t AofCommand::DatabaseAt(size_t i) const {
  return i < words.size() ? ParseInt64(words[i]).value_or(0) : 0;
}

bool AofCommand::IsKnown() const {
  // They would wait for ever. Redis logs them as their forms that do not block.
  if (const CommandRow* row = DataRowOf(words)) return (row->flags & kFlagBlocking) == 0;
  if (Is("function") && words.size() > 1) {
    return SameWord(words[1], "load") || SameWord(words[1], "delete") ||
           SameWord(words[1], "flush") || SameWord(words[1], "restore");
  }
  if (IndexCommandOf(words).has_value()) return true;
  return Is("move") || Is("swapdb") || Is("eval") || Is("evalsha") || Is("script");
}

void AofCommand::ForEachKey(absl::FunctionRef<void(uint64_t, std::string_view)> visit) const {
  if (Is("move") && words.size() == 3) {
    visit(database, words[1]);
    visit(DatabaseAt(2), words[1]);
  } else if (Is("copy") && words.size() >= 3) {
    size_t option = 3;
    while (option < words.size() && !SameWord(words[option], "db")) ++option;
    visit(database, words[1]);
    visit(option < words.size() ? DatabaseAt(option + 1) : database, words[2]);
  } else if ((Is("eval") || Is("evalsha")) && words.size() >= 3) {
    const auto count = std::min<uint64_t>(ParseInt64(words[2]).value_or(0), words.size() - 3);
    for (size_t i = 0; i < count; ++i) visit(database, words[3 + i]);
  } else if (const CommandRow* row = DataRowOf(words); row && row->ArityFits(words.size())) {
    const KeyRange keys = NamedKeysOf(*row, words);
    for (size_t i = 0; i < keys.count; ++i) visit(database, words[keys.At(i)]);
  }
}

absl::Status AofWalk::Run(const LoadOptions& options, LoadSummary& summary, RdbVisitor& visitor,
                          OnCommand on_command) {
  summary.bytes = summary.total_bytes = 0;
  for (const InputFile& file : files_) summary.total_bytes += file.size();
  for (size_t i = 0; i < files_.size(); ++i) {
    MeteredSource source(files_[i], options, summary);
    absl::Status status = WalkFile(i, options, source, visitor, on_command);
    if (status.ok()) continue;
    if (files_.size() == 1 || !IsFaultOfInput(status)) return status;
    return {status.code(), fmt::format("{}: {}", files_[i].path(), std::string(status.message()))};
  }
  return absl::OkStatus();
}

bool AofWalk::IsTruncatedEnd(const absl::Status& status) const {
  return ends_.size() == files_.size() && ends_.back().is_truncated &&
         absl::EndsWith(status.message(), ends_.back().status.message());
}

absl::Status AofWalk::WalkFile(size_t i, const LoadOptions& options, ByteSource& source,
                               RdbVisitor& visitor, OnCommand on_command) {
  InputFile& file = files_[i];
  if (absl::Status status = file.Rewind(); !status.ok()) return status;
  const auto head = file.Peek();
  if (!head.ok()) return head.status();
  if (BeginsLikeRdb(*head)) {
    if (absl::Status status = ParseRdbFile(source, visitor); !status.ok()) return status;
  }
  const bool is_first = i == ends_.size();
  AofCommand command;
  const AofEnd end = ReadAofCommands(
      source, file.offset(), is_first ? UINT64_MAX : ends_[i].offset,
      [&](Args words, uint64_t offset) {
        command.words = TranslateWrite(words);
        command.offset = offset;
        if (command.words.empty()) return absl::OkStatus();
        if (!command.Is("select")) return on_command(command);
        command.database = command.DatabaseAt(1);
        return absl::OkStatus();
      },
      options.original_names);
  if (is_first) ends_.push_back(end);
  return end.status.ok() ? ends_[i].status : end.status;
}

}  // namespace kindred
