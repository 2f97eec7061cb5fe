#include "s3/s3_folder.h"

#include <cstdlib>
#include <utility>

#include "s3/s3_lease.h"
#include "s3/s3_reader.h"
#include "s3/s3_upload.h"

namespace kindred {
namespace {

class S3Folder final : public Folder {
 public:
  using Folder::kLockName;

  S3Folder(std::string path, std::shared_ptr<S3Client> client, S3Url prefix)
      : Folder(std::move(path)),
        client_(std::move(client)),
        prefix_(std::move(prefix)),
        lease_(client_, UrlOf(kLockName)) {}

  absl::StatusOr<std::vector<std::string>> List() override {
    const auto objects = client_->List(prefix_, {{"delimiter", "/"}, {"list-type", "2"}});
    if (!objects.ok()) return objects.status();
    std::vector<std::string> names;
    for (const auto& object : *objects) names.push_back(object.key.substr(prefix_.key.size()));
    return names;
  }

  absl::StatusOr<std::unique_ptr<ReadableFile>> Open(const std::string& name) override {
    return S3Reader::Open(client_, UrlOf(name));
  }

  // MinIO lists nothing below a name that is also an object. Backups there could not be found.
  absl::Status Lock(const OnWarning& on_warning) override {
    const absl::Status acquired = lease_.Acquire(on_warning);
    const auto names = acquired.ok() ? List() : acquired;
    if (!names.ok() || !names->empty()) return names.status();
    return absl::FailedPreconditionError("the server does not list what is written to " + path() +
                                         "; if an object has that name, choose another prefix");
  }
  absl::Status ConfirmLock() override { return lease_.Confirm(); }

  absl::StatusOr<std::unique_ptr<WritableFile>> Create(const std::string& name) override {
    return S3Upload::Create(client_, UrlOf(name), &lease_);
  }

  absl::Status Remove(const std::string& name) override {
    const absl::Status status = client_->Send({"DELETE", UrlOf(name)}).status();
    return absl::IsNotFound(status) ? absl::OkStatus() : status;
  }

 private:
  S3Url UrlOf(const std::string& name) const { return {prefix_.bucket, prefix_.key + name}; }

  const std::shared_ptr<S3Client> client_;
  const S3Url prefix_;  // its key is empty, or ends with a slash
  S3Lease lease_;
};

absl::StatusOr<std::shared_ptr<S3Client>> ClientFromEnvironment() {
  auto settings = S3Settings::Read([](const char* name) { return std::getenv(name); });
  if (!settings.ok()) return settings.status();
  return std::make_shared<S3Client>(*std::move(settings));
}

absl::StatusOr<S3Url> ParseObjectUrl(const std::string& url) {
  auto object = S3Url::Parse(url);
  if (object.ok() && (object->key.empty() || object->key.ends_with('/')))
    return absl::InvalidArgumentError(url + " lacks the name of a file");
  return object;
}

}  // namespace

absl::StatusOr<std::unique_ptr<Folder>> OpenS3Folder(const std::string& url) {
  auto prefix = S3Url::Parse(url);
  const auto client = prefix.ok() ? ClientFromEnvironment() : prefix.status();
  if (!client.ok()) return client.status();
  if (!prefix->key.empty() && !prefix->key.ends_with('/')) prefix->key += '/';
  return std::make_unique<S3Folder>(url, *client, *prefix);
}

absl::StatusOr<std::unique_ptr<ReadableFile>> OpenS3File(const std::string& url) {
  const auto object = ParseObjectUrl(url);
  const auto client = object.ok() ? ClientFromEnvironment() : object.status();
  return client.ok() ? S3Reader::Open(*client, *object) : client.status();
}

absl::StatusOr<std::unique_ptr<WritableFile>> CreateS3File(const std::string& url) {
  const auto object = ParseObjectUrl(url);
  const auto client = object.ok() ? ClientFromEnvironment() : object.status();
  if (!client.ok()) return client.status();
  const S3Url lock{object->bucket, object->key + "/" + S3Folder::kLockName};
  if ((*client)->Send({.method = "HEAD", .object = lock, .is_best_effort = true}).ok())
    return absl::InvalidArgumentError(url + " is a prefix of backups; name a file");
  return S3Upload::Create(*client, *object, /*lease=*/nullptr);
}

}  // namespace kindred
