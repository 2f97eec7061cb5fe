// What a restore does to users. It replaces them, except that a password of the cluster keeps
// working, and one that an existing user has given up does not return. A pure function.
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
