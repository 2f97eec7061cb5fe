// A value that is taken out of a blob file, by writing it again (disk/live_blobs.h).
#ifndef KINDRED_DISK_REWRITE_H_
#define KINDRED_DISK_REWRITE_H_

#include <functional>
#include <string>
#include <vector>

#include "store/batch.h"

namespace kindred {

struct Rewrite {
  Column column;  // kRecords or kBodies
  std::string key;
  std::string stored;  // what `records` had. It is dropped if that has changed.
  std::string value;   // what `column` had at the same moment
};

// Blocks until they are durable. False: the store is failing or closing.
using RewriteAll = std::function<bool(std::vector<Rewrite>)>;

}  // namespace kindred

#endif  // KINDRED_DISK_REWRITE_H_
