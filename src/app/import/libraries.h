// The function libraries that a file leaves behind. They are gathered and loaded last, so that a
// FUNCTION FLUSH in an AOF removes only the file's own. One thread.
#ifndef KINDRED_IMPORT_LIBRARIES_H_
#define KINDRED_IMPORT_LIBRARIES_H_

#include <cstddef>
#include <map>
#include <string>
#include <string_view>

#include "import/load_options.h"
#include "import/retrying_client.h"

namespace kindred {

class ImportedLibraries {
 public:
  // Fails beyond 64 MiB, which is more than a cluster takes.
  absl::Status Add(std::string_view code);
  // A FUNCTION command that has succeeded in Redis.
  absl::Status Apply(RetryingClient::Words command);
  // They replace those of the same names.
  absl::Status SendTo(RetryingClient& target, const LoadOptions& options,
                      LoadSummary& summary) const;

 private:
  void Remove(const std::string& name);

  std::map<std::string, std::string> code_by_name_;
  size_t bytes_ = 0;
};

// Replaces the library of that name. InvalidArgument: the target rejects it.
absl::Status SendLibrary(RetryingClient& target, std::string_view code);

}  // namespace kindred

#endif  // KINDRED_IMPORT_LIBRARIES_H_
