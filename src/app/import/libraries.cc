#include "import/libraries.h"

#include "absl/strings/ascii.h"
#include "command/handler_tools.h"
#include "keys/dump_payload.h"
#include "rdb/file_parser.h"

namespace kindred {
namespace {

constexpr size_t kLibrariesBytesMax = size_t{64} << 20;

// From "#!lua name=mylib". It is the server that refuses a malformed line.
std::string LibraryNameOf(std::string_view code) {
  constexpr std::string_view kLabel = "name=";
  std::string line(code.substr(0, code.find('\n')));
  std::erase_if(line, [](char letter) { return letter == '"' || letter == '\''; });
  const size_t label = absl::AsciiStrToLower(line).find(kLabel);
  if (label != std::string::npos) line.erase(0, label + kLabel.size());
  return line.substr(0, line.find_first_of(" \t\r"));
}

}  // namespace

absl::Status ImportedLibraries::Add(std::string_view code) {
  const std::string name = LibraryNameOf(code);
  Remove(name);
  if (bytes_ + code.size() > kLibrariesBytesMax)
    return absl::FailedPreconditionError("the function libraries have more than 64 MiB");
  bytes_ += code.size();
  code_by_name_[name] = code;
  return absl::OkStatus();
}

absl::Status ImportedLibraries::Apply(RetryingClient::Words command) {
  const auto has = [&](size_t i, std::string_view word) {
    return i < command.size() && SameWord(command[i], word);
  };
  if (has(1, "load")) return Add(command.back());
  if (has(1, "delete")) Remove(std::string(command.back()));
  if (has(1, "flush") || (has(1, "restore") && has(3, "flush"))) *this = {};
  if (!has(1, "restore")) return absl::OkStatus();
  std::vector<std::string> codes;
  if (command.size() < 3 || !DecodeFunctions(command[2], &codes))
    return absl::DataLossError("the payload of FUNCTION RESTORE is damaged");
  absl::Status status;
  for (const std::string& code : codes) status.Update(Add(code));
  return status;
}

absl::Status SendLibrary(RetryingClient& target, std::string_view code) {
  absl::Status status = target.Send({"FUNCTION", "LOAD", "REPLACE", code});
  if (status.ok()) status = target.Flush();
  if (!absl::IsInvalidArgument(status)) return status;
  return absl::InvalidArgumentError("for the library " + QuotedName(LibraryNameOf(code)) + ", " +
                                    std::string(status.message()));
}

absl::Status ImportedLibraries::SendTo(RetryingClient& target, const LoadOptions& options,
                                       LoadSummary& summary) const {
  for (const auto& [name, code] : code_by_name_) {
    absl::Status status = SendLibrary(target, code);
    const bool is_skipped = options.skip_unknown && absl::IsInvalidArgument(status);
    if (!status.ok() && !is_skipped) return status;
    if (is_skipped) WarnOfSkipped(options, std::string(status.message()));
    ++(is_skipped ? summary.skipped_libraries : summary.libraries);
  }
  return absl::OkStatus();
}

void ImportedLibraries::Remove(const std::string& name) {
  if (const auto removed = code_by_name_.extract(name)) bytes_ -= removed.mapped().size();
}

}  // namespace kindred
