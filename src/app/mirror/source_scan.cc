#include "mirror/source_scan.h"

#include <algorithm>
#include <chrono>
#include <thread>
#include <utility>

#include "system/wall_clock.h"

namespace kindred {
namespace {

constexpr int kScanPollMs = 10;
constexpr uint64_t kScanPageTimeoutMs = 300000;
constexpr uint64_t kScanRetryPauseMs = 200;
constexpr uint64_t kScanRetryForMs = 60000;

}  // namespace

absl::Status SourceScan::Prefetch() {
  if (has_ended_ || asked_ms_ != 0 || SteadyTimeMs() < retry_at_ms_) return absl::OkStatus();
  return RetryLater(Send());
}

absl::StatusOr<std::vector<std::string>> SourceScan::Poll() {
  std::vector<std::string> keys;
  absl::Status status = RetryLater(Receive(&keys));
  if (status.ok()) status = Prefetch();
  if (!status.ok()) return status;
  return keys;
}

absl::Status SourceScan::Send() {
  std::string command;
  RedisClient::Format({"SCAN", cursor_, "COUNT", "500"}, &command);
  asked_ms_ = SteadyTimeMs();
  if (client_.has_value()) return client_->Send(command);
  auto client = cluster_.Connect();
  if (!client.ok()) return client.status();
  const auto selected = client->Ask({"SELECT", std::to_string(db_)});
  absl::Status status = selected.ok() ? ErrorFrom(client->name(), **selected) : selected.status();
  return status.ok() ? client_.emplace(*std::move(client)).Send(command) : status;
}

absl::Status SourceScan::Receive(std::vector<std::string>* keys) {
  if (!client_.has_value()) {
    std::this_thread::sleep_for(std::chrono::milliseconds(kScanPollMs));
    return absl::OkStatus();
  }
  RedisClient& client = *client_;
  const auto has_input = client.WaitForInput(kScanPollMs);
  if (!has_input.ok()) return has_input.status();
  if (!*has_input) {
    const bool is_late = SteadyTimeMs() > asked_ms_ + kScanPageTimeoutMs;
    return is_late ? absl::UnavailableError(client.name() + " does not answer SCAN")
                   : absl::OkStatus();
  }
  const auto page = client.Receive();
  absl::Status status = page.ok() ? ErrorFrom(client.name(), **page) : page.status();
  if (!status.ok()) return status;
  cursor_ = StringIn(ElementAt(**page, 0));
  for (const redisReply* key : ElementsIn(ElementAt(**page, 1))) keys->emplace_back(StringIn(*key));
  has_ended_ = cursor_ == "0";
  asked_ms_ = 0;
  give_up_at_ms_ = UINT64_MAX;
  return status;
}

absl::Status SourceScan::RetryLater(const absl::Status& status) {
  const uint64_t now_ms = SteadyTimeMs();
  if (!absl::IsUnavailable(status) || now_ms > give_up_at_ms_) return status;
  client_.reset();
  asked_ms_ = 0;
  retry_at_ms_ = now_ms + kScanRetryPauseMs;
  give_up_at_ms_ = std::min(give_up_at_ms_, now_ms + kScanRetryForMs);
  return absl::OkStatus();
}

}  // namespace kindred
