#include "acl/acl_user.h"

namespace kindred {

AclUser::AclUser(std::string user_name, bool all_channels)
    : name(std::move(user_name)), selectors(1) {
  root().all_channels = all_channels;
}

}  // namespace kindred
