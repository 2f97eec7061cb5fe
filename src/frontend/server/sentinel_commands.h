// What INFO tells on the Sentinel port only.
#ifndef KINDRED_SERVER_SENTINEL_COMMANDS_H_
#define KINDRED_SERVER_SENTINEL_COMMANDS_H_

#include <cstdint>
#include <string>

#include "session/session_command.h"

namespace kindred {

// Appends the section `sentinel`, if `sections` ask for it.
void AppendSentinelInfo(Session& session, Args sections, uint64_t now_ms, std::string* info);

}  // namespace kindred

#endif  // KINDRED_SERVER_SENTINEL_COMMANDS_H_
