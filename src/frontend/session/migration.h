// The keys that one MIGRATE moves to another server (migrate/key_migrator.h). A plain value.
#ifndef KINDRED_SESSION_MIGRATION_H_
#define KINDRED_SESSION_MIGRATION_H_

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "base/byte_pipe.h"

namespace kindred {

struct Migration {
  std::string host;
  int port = 0;
  std::vector<std::string> login;  // the command that the target wants first; empty: none
  int timeout_ms = 0;              // for each wait for the target
  int64_t from_db = 0, to_db = 0;
  std::vector<std::string> keys;
  bool copies = false;
  bool replaces = false;
  std::shared_ptr<BytePipe> reply;  // gets the client's reply
};

}  // namespace kindred

#endif  // KINDRED_SESSION_MIGRATION_H_
