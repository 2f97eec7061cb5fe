// A lock in a bucket. Its object is empty or absent while it is free. The holder rewrites it every
// few seconds, and another process takes it over when that has stopped. All writes are conditional.
// If the server has no conditions, the last of two writers gets the lease.
//
// A holder that stalls can lose the lease at any moment, so it must also never replace an object.
//
// One thread, and one more that renews; one lock.
#ifndef KINDRED_S3_S3_LEASE_H_
#define KINDRED_S3_S3_LEASE_H_

#include <condition_variable>
#include <cstdint>
#include <memory>
#include <string>
#include <thread>

#include "base/mutex.h"
#include "files/folder.h"
#include "s3/s3_client.h"

namespace kindred {

class S3Lease {
 public:
  S3Lease(std::shared_ptr<S3Client> client, S3Url object);
  ~S3Lease();

  // If it is held, this waits until it is renewed or has expired. AlreadyExists: its holder lives.
  absl::Status Acquire(const OnWarning& on_warning);
  // Asks the server whether it is still held.
  absl::Status Confirm();

 private:
  // Returns the object's ETag; empty if there is no object.
  absl::StatusOr<std::string> AwaitFree(const OnWarning& on_warning);
  // On the condition that the object has that ETag, or is absent.
  absl::Status Write(const std::string& etag, const std::string& text, bool is_best_effort);
  // The error is that of the write.
  absl::Status RewriteIfHeld(const std::string& text);
  // Each differs from the last, and so does its ETag.
  std::string NextText();
  void KeepRenewing();

  const std::shared_ptr<S3Client> client_;
  const S3Url object_;
  const std::string holder_ = NewS3WriterId();
  bool may_be_held_ = false;  // also after an interrupted Acquire
  std::thread renewer_;       // runs while it is held
  Mutex mutex_;
  std::condition_variable_any released_;
  bool is_released_ GUARDED_BY(mutex_) = false;

  // Owned by renewer_ while it runs.
  bool needs_bare_etags_ = false;
  uint64_t writes_ = 0;
};

}  // namespace kindred

#endif  // KINDRED_S3_S3_LEASE_H_
