// A part of a backup: `restore --db` and `--match`. A plain value.
#ifndef KINDRED_BACKUP_KEY_SELECTION_H_
#define KINDRED_BACKUP_KEY_SELECTION_H_

#include <optional>
#include <string>

namespace kindred {

struct KeySelection {
  std::optional<int> db;               // as clients named it when the backup was taken
  std::optional<std::string> pattern;  // as in SCAN

  bool is_given() const { return db.has_value() || pattern.has_value(); }
};

}  // namespace kindred

#endif  // KINDRED_BACKUP_KEY_SELECTION_H_
