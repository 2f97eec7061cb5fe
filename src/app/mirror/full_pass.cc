#include "mirror/full_pass.h"

#include <chrono>
#include <utility>

namespace kindred {
namespace {

constexpr std::chrono::milliseconds kScanPageWait(10);
constexpr int kScanPageTimeoutMs = 300000;

}  // namespace

RetryingClient FullPass::NewScanClient() {
  const IsCancelled is_abandoned = [this] { return is_abandoned_.load(); };
  const Connector connect = [this, is_abandoned] {
    auto client = cluster_.Connect();
    if (!client.ok()) return client;
    client->set_timeout_ms(kScanPageTimeoutMs);
    client->set_is_cancelled(is_abandoned);
    return client;
  };
  return RetryingClient(connect, is_abandoned, kPatient);
}

absl::Status FullPass::Begin() {
  Abandon();
  source_keys_ = total_keys_ = 0;
  for (int64_t db = 0; db < kTargetDatabases; ++db) {
    const auto keys = source_.Ask(db, {"DBSIZE"});
    if (!keys.ok()) return keys.status();
    total_keys_ += (*keys)->integer;
  }
  scan_client_.emplace(NewScanClient());
  EnterDatabase(0);
  return absl::OkStatus();
}

void FullPass::Abandon() {
  is_abandoned_ = true;
  page_ = {};  // waits for its thread
  is_abandoned_ = false;
  db_ = kTargetDatabases;
}

void FullPass::EnterDatabase(int64_t db) {
  db_ = db;
  of_masters_.clear();
  if (has_ended()) return;
  for (size_t i = 0; db < target_.facts().databases && i < target_.facts().masters.size(); ++i)
    of_masters_.emplace_back(target_.reader(i), db);
  of_source_.emplace(*scan_client_, db);
  ReadAhead();
}

void FullPass::ReadAhead() {
  page_ = std::async(std::launch::async, [this] { return of_source_->Next(); });
}

absl::StatusOr<FullPass::Page> FullPass::NextOfTarget() {
  const auto names = of_masters_.back().Next();
  if (!names.ok()) return names.status();
  if (of_masters_.back().has_ended()) of_masters_.pop_back();
  const auto exists = source_.Run(db_, ForEachKey({"EXISTS"}, *names));
  if (!exists.ok()) return exists.status();
  Page page{db_, {}};
  for (size_t i = 0; i < names->size(); ++i) {
    if ((*exists)[i]->integer == 0 && !target_.IsOwnKey((*names)[i]))
      page.names.push_back((*names)[i]);
  }
  return page;
}

absl::StatusOr<FullPass::Page> FullPass::Next() {
  if (!of_masters_.empty()) return NextOfTarget();
  const int64_t db = db_;
  if (page_.wait_for(kScanPageWait) != std::future_status::ready) return Page{db, {}};
  auto names = page_.get();
  if (!names.ok()) return names.status();
  source_keys_ += std::ssize(*names);
  of_source_->has_ended() ? EnterDatabase(db + 1) : ReadAhead();
  return Page{db, *std::move(names)};
}

}  // namespace kindred
