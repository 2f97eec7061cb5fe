// The modules of Redis whose commands are built in. Clients look for them before they use these.
// Constant data.
#ifndef KINDRED_CLIENTS_MODULES_H_
#define KINDRED_CLIENTS_MODULES_H_

#include <cstdint>
#include <string_view>

#include "resp/reply_writer.h"

namespace kindred {

struct BuiltInModule {
  std::string_view name;
  std::string_view group;  // of its commands' rows
};
inline constexpr BuiltInModule kBuiltInModules[] = {
    {"ReJSON", "json"}, {"bf", "bf"}, {"search", "search"}};
inline constexpr int64_t kModuleVersion = 80800;  // that of Redis 8.8.0

// As MODULE LIST and HELLO tell them.
inline void WriteModules(ReplyWriter& reply) {
  reply.Array(std::size(kBuiltInModules));
  for (const BuiltInModule& module : kBuiltInModules) {
    reply.Map(4);
    reply.Bulk("name");
    reply.Bulk(module.name);
    reply.Bulk("ver");
    reply.Integer(kModuleVersion);
    reply.Bulk("path");
    reply.Bulk("");
    reply.Bulk("args");
    reply.Array(0);
  }
}

}  // namespace kindred

#endif  // KINDRED_CLIENTS_MODULES_H_
