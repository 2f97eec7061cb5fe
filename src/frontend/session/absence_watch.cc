#include "session/absence_watch.h"

#include <mutex>
#include <string>
#include <utility>

#include "request/locate.h"

namespace kindred {

AbsenceWatch::AbsenceWatch(Stripes& stripes, const ClusterView& view, std::string_view key,
                           uint8_t db)
    : db_(db) {
  std::string record_key;
  const uint32_t vnode = LocateKey(view.topology(), key, db, &record_key);
  is_replica_ = view.IsReplica(vnode);
  stripe_ = &stripes.OfVnode(vnode);
  std::lock_guard lock(stripe_->mutex());
  flushed_ = stripe_->flushed(db);
  watch_ = stripe_->watched().Add(std::move(record_key));
}

AbsenceWatch::~AbsenceWatch() {
  std::lock_guard lock(stripe_->mutex());
  stripe_->watched().Remove(watch_);
}

bool AbsenceWatch::WasWritten(const WatchedState& read) const {
  std::lock_guard lock(stripe_->mutex());
  const WatchedKeys::Seen& seen = watch_->second;
  if (seen.tombstone != 0 && seen.tombstone != digest_) return true;
  if (!is_replica_ && stripe_->flushed(db_) != flushed_) return true;
  // A replica that is behind also sees writes from before the WATCH.
  return seen.last.dot.time > flushed_ && !read.HasSeen(seen.last);
}

}  // namespace kindred
