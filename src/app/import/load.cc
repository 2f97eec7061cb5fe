#include "import/load.h"

#include <vector>

#include "absl/strings/str_join.h"
#include "fmt/format.h"
#include "import/aof_files.h"
#include "import/aof_loader.h"
#include "import/metered_source.h"
#include "import/rdb_loader.h"
#include "tools/progress.h"

namespace kindred {
namespace {

absl::StatusOr<LoadSummary> WithWhatWasLoaded(const absl::Status& status, LoadSummary summary) {
  if (status.ok()) return summary;
  const std::string why(status.message()), loaded = LoadedText(summary);
  if (IsFaultOfInput(status) || absl::IsCancelled(status) || summary.bytes == 0)
    return absl::Status(status.code(), fmt::format("{}; loaded {}", why, loaded));
  return absl::Status(status.code(), fmt::format("{}; read up to offset {}, and loaded at most {}",
                                                 why, summary.bytes, loaded));
}

absl::Status LoadSnapshot(ByteSource& source, RetryingClient& target, const LoadOptions& options,
                          LoadSummary& summary) {
  MeteredSource metered(source, options, summary);
  RdbLoader loader(target, options, summary,
                   [&](std::string_view) { return options.keeps_expired; });
  return loader.Finish(ParseRdbFile(metered, loader));
}

// By one of its first auxiliary fields.
bool IsAofPreamble(std::string_view head) {
  head = head.substr(0, 512);
  return head.find("aof-preamble\xc0\x01") != std::string_view::npos ||
         head.find("aof-base\xc0\x01") != std::string_view::npos;
}

absl::Status ReadRest(InputFile& file, const LoadOptions& options,
                      absl::FunctionRef<absl::Status(std::string_view)> on_bytes) {
  while (true) {
    const auto bytes = file.Peek();
    if (!bytes.ok() || bytes->empty()) return bytes.status();
    if (absl::Status status = CheckCancelled(options); !status.ok()) return status;
    if (absl::Status status = on_bytes(*bytes); !status.ok()) return status;
    file.Consume(bytes->size());
  }
}

// This also reaches the checksum of a gzip file.
absl::Status ExpectEnd(InputFile& file, const LoadOptions& options) {
  constexpr uint64_t kEndMarkBytes = 40;  // which `redis-cli --rdb -` leaves in its output
  const uint64_t end = file.offset();
  bool is_hex = true;
  absl::Status status = ReadRest(file, options, [&](std::string_view bytes) {
    is_hex = is_hex && bytes.find_first_not_of("0123456789abcdef") == std::string_view::npos;
    return absl::OkStatus();
  });
  const uint64_t bytes = file.offset() - end;
  if (!status.ok() || bytes == 0 || (bytes == kEndMarkBytes && is_hex)) return status;
  return absl::DataLossError(fmt::format("{} the end of the RDB at offset {}",
                                         Counted(bytes, "byte follows", "bytes follow"), end));
}

// An AOF is read several times.
absl::Status ReplaceByCopy(InputFile& pipe, const LoadOptions& options) {
  auto copy = InputFile::Temporary();
  if (!copy.ok()) return copy.status();
  absl::Status status =
      ReadRest(pipe, options, [&](std::string_view bytes) { return copy->Append(bytes); });
  pipe = *std::move(copy);
  return status;
}

absl::Status LoadFiles(std::vector<InputFile> files, RetryingClient& target,
                       const LoadOptions& options, LoadSummary& summary) {
  if (files.size() > 1) return LoadAof(std::move(files), target, options, summary);
  InputFile& file = files.front();
  const auto head = file.Peek();
  if (!head.ok()) return head.status();
  if (head->empty() && !file.path().ends_with(".aof"))
    return absl::DataLossError("the file is empty: it ends at offset 0");
  if (!head->empty() && !BeginsLikeRdb(*head) && !BeginsLikeCommands(*head))
    return absl::DataLossError("the file has neither an RDB nor an AOF at offset 0");
  if (BeginsLikeRdb(*head) && !IsAofPreamble(*head)) {
    summary.total_bytes = file.size();
    absl::Status status = LoadSnapshot(file, target, options, summary);
    if (!status.ok()) return status;
    // Commands follow if an RDB file was renamed to serve as an AOF. A pipe is used up by now.
    const auto rest = file.Peek();
    if (!rest.ok()) return rest.status();
    if (file.is_pipe() || !BeginsLikeCommands(*rest)) return ExpectEnd(file, options);
  } else if (file.is_pipe()) {
    if (absl::Status status = ReplaceByCopy(file, options); !status.ok()) return status;
  }
  return LoadAof(std::move(files), target, options, summary);
}

}  // namespace

absl::StatusOr<LoadSummary> LoadRdb(ByteSource& source, RetryingClient& target,
                                    const LoadOptions& options) {
  LoadSummary summary;
  const absl::Status status = LoadSnapshot(source, target, options, summary);
  return WithWhatWasLoaded(status, std::move(summary));
}

absl::StatusOr<LoadSummary> LoadPath(const std::string& path, RetryingClient& target,
                                     const LoadOptions& options) {
  auto files = OpenImportFiles(path);
  if (!files.ok()) return files.status();
  LoadSummary summary;
  const absl::Status status = WithSkipHint(LoadFiles(*std::move(files), target, options, summary));
  return WithWhatWasLoaded(status, std::move(summary));
}

std::string LoadedText(const LoadSummary& summary) {
  std::vector<std::string> parts;
  if (summary.keys > 0 || summary.commands == 0)
    parts.push_back(Counted(summary.keys, "key", "keys"));
  if (summary.libraries > 0)
    parts.push_back(Counted(summary.libraries, "function library", "function libraries"));
  if (summary.indexes > 0)
    parts.push_back(Counted(summary.indexes, "search index", "search indexes"));
  if (summary.commands > 0) parts.push_back(Counted(summary.commands, "command", "commands"));
  if (parts.size() == 1) return parts.front();
  return fmt::format("{} and {}", absl::StrJoin(parts.begin(), parts.end() - 1, ", "),
                     parts.back());
}

}  // namespace kindred
