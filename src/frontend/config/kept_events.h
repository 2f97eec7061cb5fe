// Keeps what CONFIG SET has made of `notify-keyspace-events` across restarts. Subscribers on every
// node depend on it, so a rolling restart must not switch their events off.
//
// The stored value holds as long as the node's configuration says what it said when the value was
// set. If the operator has changed the configuration since, that wins.
//
// In the column `meta`: notify-keyspace-events -> [1][configured][set]
//
// Guarded by its owner's lock.
#ifndef KINDRED_CONFIG_KEPT_EVENTS_H_
#define KINDRED_CONFIG_KEPT_EVENTS_H_

#include <string>

#include "store/store.h"

namespace kindred {

class KeptEvents {
 public:
  // `configured`: the value that the node was started with. `store` outlives it.
  KeptEvents(Store& store, const std::string& configured);

  const std::string& value() const { return set_; }
  void Set(const std::string& value);
  // CONFIG REWRITE has put the value into the file.
  void OnRewritten();

 private:
  void Save();

  Store& store_;
  std::string configured_;
  std::string set_;
};

}  // namespace kindred

#endif  // KINDRED_CONFIG_KEPT_EVENTS_H_
