#include "config/kept_events.h"

#include <utility>

#include "base/bytes.h"
#include "config/event_classes.h"

namespace kindred {
namespace {

constexpr uint8_t kKeptEventsFormat = 1;
constexpr char kKeptEventsKey[] = "notify-keyspace-events";

}  // namespace

KeptEvents::KeptEvents(Store& store, const std::string& configured)
    : store_(store), configured_(configured), set_(configured) {
  std::string bytes;
  if (store_.Load(Column::kMeta, kKeptEventsKey, &bytes) != Found::kFound) return;
  ByteReader in(bytes);
  const bool is_known = in.U8() == kKeptEventsFormat;
  std::string was_configured(in.Bytes());
  std::string was_set(in.Bytes());
  const bool is_whole = is_known && in.AtEnd() && ParseEventClasses(was_set).has_value();
  // A node that joins a cluster starts again within its process, with the value that was set.
  if (is_whole && (configured == was_configured || configured == was_set)) {
    configured_ = std::move(was_configured);
    set_ = std::move(was_set);
  } else {
    Save();
  }
}

void KeptEvents::Set(const std::string& value) {
  if (std::exchange(set_, value) != value) Save();
}

void KeptEvents::OnRewritten() {
  if (std::exchange(configured_, set_) != set_) Save();
}

void KeptEvents::Save() {
  std::string bytes;
  ByteWriter out(&bytes);
  out.U8(kKeptEventsFormat);
  out.Bytes(configured_);
  out.Bytes(set_);
  Batch batch;
  batch.Put(Column::kMeta, kKeptEventsKey, std::move(bytes));
  store_.Commit(std::move(batch));
}

}  // namespace kindred
