// A Folder on a disk. Its lock ends with the process.
#ifndef KINDRED_FILES_LOCAL_FOLDER_H_
#define KINDRED_FILES_LOCAL_FOLDER_H_

#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "files/folder.h"
#include "files/local_files.h"

namespace kindred {

class LocalFolder final : public Folder {
 public:
  explicit LocalFolder(std::string path) : Folder(std::move(path)) {}

  absl::StatusOr<std::vector<std::string>> List() override;
  absl::StatusOr<std::unique_ptr<ReadableFile>> Open(const std::string& name) override;
  absl::Status Lock(const OnWarning& on_warning) override;
  absl::Status ConfirmLock() override { return absl::OkStatus(); }
  absl::StatusOr<std::unique_ptr<WritableFile>> Create(const std::string& name) override;
  absl::Status Remove(const std::string& name) override;

 private:
  std::optional<FileDescriptor> lock_;
};

}  // namespace kindred

#endif  // KINDRED_FILES_LOCAL_FOLDER_H_
