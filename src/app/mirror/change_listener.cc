#include "mirror/change_listener.h"

#include <chrono>
#include <thread>
#include <utility>

#include "system/wall_clock.h"

namespace kindred {
namespace {

constexpr size_t kChangeQueueBytesMax = size_t{128} << 20;
constexpr std::chrono::milliseconds kListenEvery(20);

}  // namespace

ChangeListener::ChangeListener(SourceCluster& source, TaskGroup& tasks)
    : tasks_(tasks),
      client_(source.NewClient(tasks.is_cancelled())),
      queue_(kChangeQueueBytesMax),
      heard_until_ms_(SteadyTimeMs()) {}

absl::Status ChangeListener::Start() {
  if (absl::Status status = Poll().status(); !status.ok()) return status;
  tasks_.Start([this] {
    const auto has_more = Poll();
    if (!has_more.value_or(true)) std::this_thread::sleep_for(kListenEvery);
    return has_more.status();
  });
  return absl::OkStatus();
}

absl::StatusOr<bool> ChangeListener::Poll() {
  const uint64_t asked_ms = SteadyTimeMs();
  CommandWords command = {"KINDRED", "FEED", cursor_};
  uint64_t markers = 0;
  {
    const std::lock_guard lock(mutex_);
    markers = markers_requested_;
    if (markers != markers_read_) command.emplace_back("FINAL");
  }
  const auto page = client_.Ask(0, command, "ERR unknown subcommand");
  if (!page.ok()) return page.status();
  if ((*page)->type == REDIS_REPLY_ERROR) {
    return absl::FailedPreconditionError(
        "the source runs an earlier release: upgrade it, or export with that release");
  }
  const bool is_first = std::exchange(cursor_, StringIn(FieldIn(**page, "cursor"))) == "0";
  const std::string_view gap = StringIn(FieldIn(**page, "gap"));
  const bool has_more = FieldIn(**page, "more").integer != 0;
  const redisReply& keys = FieldIn(**page, "keys");
  const std::lock_guard lock(mutex_);
  for (size_t i = 0; i < keys.elements; i += 2)
    queue_.Add(ElementAt(keys, i).integer, StringIn(ElementAt(keys, i + 1)), heard_until_ms_);
  if (gap != "no" && !is_first) queue_.AddGap(heard_until_ms_);
  is_gap_open_ = gap == "open";
  if (!has_more) {
    heard_until_ms_ = asked_ms;
    markers_read_ = markers;
  }
  return has_more;
}

SourceChanges ChangeListener::Take(size_t keys_max) {
  const std::lock_guard lock(mutex_);
  std::vector<DatabaseKey> keys = queue_.Take(keys_max);
  return {std::move(keys), queue_.OldestMs().value_or(heard_until_ms_), queue_.TakeGap(),
          is_gap_open_};
}

void ChangeListener::RequestMarker() {
  const std::lock_guard lock(mutex_);
  ++markers_requested_;
}

}  // namespace kindred
