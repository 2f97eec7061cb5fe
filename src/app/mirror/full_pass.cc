#include "mirror/full_pass.h"

#include <chrono>
#include <utility>

namespace kindred {
namespace {

constexpr std::chrono::milliseconds kScanPageWait(10);
constexpr int kScanPageTimeoutMs = 300000;

absl::StatusOr<std::vector<std::string>> KeysOnlyInTarget(RetryingClient& source, int64_t db,
                                                          const std::vector<std::string>& keys) {
  const auto exists = source.Run(db, ForEachKey({"EXISTS"}, keys));
  if (!exists.ok()) return exists.status();
  std::vector<std::string> extra;
  for (size_t i = 0; i < keys.size(); ++i) {
    if ((*exists)[i]->integer == 0 && !IsExportKey(keys[i])) extra.push_back(keys[i]);
  }
  return extra;
}

}  // namespace

FullPass::Database::Database(RetryingClient own_client, RetryingClient& target, int64_t db)
    : client(std::move(own_client)), of_source(client, db), of_target(target, db) {
  ReadAhead();
}

void FullPass::Database::ReadAhead() {
  page = std::async(std::launch::async, [this] { return of_source.Next(); });
}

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

void FullPass::Begin(DatabaseSet databases) {
  Abandon();
  source_keys_ = 0;
  for (int64_t db = 0; db < kTargetDatabases; ++db) {
    if (databases.test(db)) databases_.try_emplace(db, NewScanClient(), target_.reader(), db);
  }
}

void FullPass::Abandon() {
  is_abandoned_ = true;
  databases_.clear();  // waits for their threads
  is_abandoned_ = false;
}

absl::StatusOr<FullPass::Page> FullPass::Next() {
  const int64_t db = databases_.begin()->first;
  Database& database = databases_.begin()->second;
  if (!database.of_target.has_ended() && db < target_.facts().databases) {
    auto names = database.of_target.Next();
    if (names.ok()) names = KeysOnlyInTarget(source_, db, *names);
    if (!names.ok()) return names.status();
    return Page{db, *std::move(names)};
  }
  if (database.page.wait_for(kScanPageWait) != std::future_status::ready) return Page{db, {}};
  auto names = database.page.get();
  if (!names.ok()) return names.status();
  source_keys_ += std::ssize(*names);
  if (database.of_source.has_ended()) {
    databases_.erase(db);
  } else {
    database.ReadAhead();
  }
  return Page{db, *std::move(names)};
}

}  // namespace kindred
