// The objects of a bucket as files and folders (files/folder.h), by their s3:// URLs. The settings
// come from the environment. Each result is of one thread at a time.
#ifndef KINDRED_S3_S3_FOLDER_H_
#define KINDRED_S3_S3_FOLDER_H_

#include <memory>
#include <string>

#include "files/folder.h"
#include "s3/s3_settings.h"

namespace kindred {

absl::StatusOr<std::unique_ptr<Folder>> OpenS3Folder(const std::string& url);
absl::StatusOr<std::unique_ptr<ReadableFile>> OpenS3File(const std::string& url);
// It replaces an object of that name.
absl::StatusOr<std::unique_ptr<WritableFile>> CreateS3File(const std::string& url);

}  // namespace kindred

#endif  // KINDRED_S3_S3_FOLDER_H_
