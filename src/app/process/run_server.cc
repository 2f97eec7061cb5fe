#include "process/run_server.h"

#include <unistd.h>

#include <cstdint>
#include <filesystem>

#include "base/unsafe_defaults.h"
#include "fmt/format.h"
#include "process/allocator.h"
#include "process/background.h"
#include "process/directories.h"
#include "process/lives.h"
#include "process/open_files.h"
#include "process/process_facts.h"
#include "process/startup_import.h"
#include "save/redis_files.h"
#include "server/command_families.h"
#include "system/log.h"

namespace kindred {
namespace {

ProcessIdentity IdentityOf(const std::string& config_file, const std::string& version,
                           const std::string& commit) {
  ProcessIdentity identity;
  identity.version = version;
  identity.commit = commit;
  identity.pid = getpid();
  identity.executable = ExecutablePath();
  if (!config_file.empty()) {
    identity.config_file = std::filesystem::absolute(config_file).lexically_normal();
  }
  identity.os = SystemName();
  return identity;
}

}  // namespace

absl::Status RunServer(Config config, const std::string& config_file, const std::string& version,
                       const std::string& commit) {
  if (const auto why = WhyNotServed(SessionCommandFamilies(), config))
    return absl::InvalidArgumentError(*why);
  absl::Status status = CheckLeftByRedis(config);
  if (NeedsDataFolder(config)) config.UseDataFolder();
  if (status.ok() && !IsStartupImportDue(config)) status = CheckRedisHasNotWritten(config);
  Background background;
  if (status.ok() && Background::IsWanted(config)) status = background.Enter();
  const bool log_waits = LogWaitsForData(config);
  SetLogFormat(config.GetText("log-format"));
  if (status.ok()) {
    status = StartLog(config.GetText("loglevel"), log_waits ? "" : config.GetText("logfile"));
  }
  if (!status.ok()) return status;
  if (config.GetBool("syslog-enabled")) {
    AlsoLogToSystem(config.GetText("syslog-ident"), config.GetText("syslog-facility"));
  }
  for (const std::string& note : config.Notes()) Log(LogLevel::kNotice, "{}", note);
  for (const UnsafeLine& line : config.UnsafeLines())
    Log(LogLevel::kWarning, "{}", UnsafeLineWarning(line.option, line.place));
  LetOthersEndTheirTurn();
  ReleaseMemoryInBackground();
  const uint64_t allowed = RaiseOpenFilesLimit();
  const auto wanted = static_cast<uint64_t>(config.GetNumber("maxclients"));
  const OpenFiles files = ShareOpenFiles(allowed, wanted);
  if (files.clients == 0) {
    return absl::FailedPreconditionError(
        fmt::format("{} open files are allowed, and at least {} are needed: raise the limit",
                    allowed, kFilesOfNode + kFilesOfStoreMin + 1));
  }
  if (files.clients < wanted) {
    status = config.Set("maxclients", std::to_string(files.clients));
    if (!status.ok()) return status;
    Log(LogLevel::kWarning,
        "{} open files are allowed, so maxclients is lowered from {} to {}: raise the limit for "
        "more",
        allowed, wanted, files.clients);
  }
  return Lives(config, IdentityOf(config_file, version, commit), files.store, background).Run();
}

}  // namespace kindred
