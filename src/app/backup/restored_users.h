// What a restore does to users. Those that the cluster already has were configured for it, so they
// stay. The default user always exists, and takes from the backup only what has not been set: its
// permissions if it has all, and then also its passwords if it has none. A pure function.
#ifndef KINDRED_BACKUP_RESTORED_USERS_H_
#define KINDRED_BACKUP_RESTORED_USERS_H_

#include <string>
#include <string_view>
#include <vector>

namespace kindred {

struct RestoredUsers {
  std::vector<std::vector<std::string>> commands;  // ACL SETUSER
  std::vector<std::string> sentences;              // what they do, and what they leave

  // The first two are lines of ACL LIST. The command for `own_user` comes last, as that user may
  // lose its permissions.
  static RestoredUsers Plan(const std::string& of_backup, const std::string& of_cluster,
                            std::string_view own_user, bool replaces);
};

}  // namespace kindred

#endif  // KINDRED_BACKUP_RESTORED_USERS_H_
