// A part of a backup: `restore --db` and `--match`. A plain value.
#ifndef KINDRED_BACKUP_KEY_SELECTION_H_
#define KINDRED_BACKUP_KEY_SELECTION_H_

#include <optional>
#include <string>
#include <vector>

namespace kindred {

struct KeySelection {
  std::optional<int> db;              // as clients named it when the backup was taken
  std::vector<std::string> patterns;  // as in SCAN; a key has to match one, if there are any

  bool is_given() const { return db.has_value() || !patterns.empty(); }
};

}  // namespace kindred

#endif  // KINDRED_BACKUP_KEY_SELECTION_H_
