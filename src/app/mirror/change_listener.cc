#include "mirror/change_listener.h"

#include <chrono>
#include <memory>
#include <thread>
#include <utility>

#include "system/wall_clock.h"

namespace kindred {
namespace {

constexpr size_t kChangeQueueBytesMax = size_t{128} << 20;
constexpr std::chrono::milliseconds kListenEvery(20);
constexpr std::chrono::milliseconds kPollDatabasesEvery(1000);

// In RESP2, invalidations come as messages, so the connection redirects them to itself.
absl::Status SubscribeToChanges(RedisClient& client) {
  const auto id = client.Ask({"CLIENT", "ID"});
  if (!id.ok()) return id.status();
  const CommandWords setup[] = {
      {"CLIENT", "TRACKING", "ON", "BCAST", "REDIRECT", std::to_string((*id)->integer)},
      {"SUBSCRIBE", "__redis__:invalidate"}};
  const auto replies = AskAll(client, setup);
  if (!replies.ok()) return replies.status();
  absl::Status status = ErrorFrom(client.name(), **id);
  for (const auto& reply : *replies) status.Update(ErrorFrom(client.name(), *reply));
  return status;
}

}  // namespace

ChangeListener::ChangeListener(SourceCluster& source, TaskGroup& tasks)
    : source_(source),
      tasks_(tasks),
      poller_(source.NewClient(tasks.is_cancelled())),
      queue_(kChangeQueueBytesMax),
      heard_until_ms_(SteadyTimeMs()) {
  databases_.set(0);
}

absl::Status ChangeListener::Start() {
  auto client = source_.Connect();
  absl::Status status = client.ok() ? SubscribeToChanges(*client) : client.status();
  if (status.ok()) status = PollDatabases();
  if (!status.ok()) return status;
  tasks_.Start([this, subscriber = std::make_shared<RedisClient>(*std::move(client))] {
    std::this_thread::sleep_for(kListenEvery);
    return Listen(*subscriber);
  });
  tasks_.Start([this] {
    SleepUnlessCancelled(kPollDatabasesEvery, tasks_.is_cancelled());
    return PollDatabases();
  });
  return status;
}

// The reply to a PING shows that the node is alive, and ends what it had to tell until then.
absl::Status ChangeListener::Listen(RedisClient& subscriber) {
  const uint64_t asked_ms = SteadyTimeMs();
  for (auto reply = subscriber.Ask({"PING"});; reply = subscriber.Receive()) {
    if (!reply.ok()) return reply.status();
    if (absl::Status error = ErrorFrom(subscriber.name(), **reply); !error.ok()) return error;
    const std::lock_guard lock(mutex_);
    if (StringIn(ElementAt(**reply, 0)) != "message") {
      heard_until_ms_ = asked_ms;
      return absl::OkStatus();
    }
    const redisReply& names = ElementAt(**reply, 2);
    if (names.type == REDIS_REPLY_NIL) queue_.AddGap(heard_until_ms_);
    for (const redisReply* name : ElementsIn(names)) queue_.Add(StringIn(*name), heard_until_ms_);
  }
}

absl::Status ChangeListener::PollDatabases() {
  for (int64_t db = 0; db < kTargetDatabases; ++db) {
    if (ABSL_TS_UNCHECKED_READ(databases_).test(db)) continue;
    const auto keys = poller_.Ask(db, {"DBSIZE"});
    if (!keys.ok()) return keys.status();
    const std::lock_guard lock(mutex_);
    databases_[db] = (*keys)->integer > 0;
  }
  return absl::OkStatus();
}

SourceChanges ChangeListener::Take(size_t names_max) {
  const std::lock_guard lock(mutex_);
  std::vector<std::string> names = queue_.Take(names_max);
  return {std::move(names), queue_.OldestMs().value_or(heard_until_ms_), queue_.TakeGap(),
          databases_};
}

}  // namespace kindred
