// The scripts that a node knows, by the SHA-1 of their text, and the libraries of functions. Those
// that SCRIPT LOAD has brought stay until SCRIPT FLUSH; of those that came with EVAL the oldest go
// when there are too many.
//
// Threads: has its own lock; any thread.
#ifndef KINDRED_SCRIPT_SCRIPTS_H_
#define KINDRED_SCRIPT_SCRIPTS_H_

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "absl/status/statusor.h"
#include "base/mutex.h"
#include "command/table.h"
#include "script/function_libraries.h"
#include "script/script.h"
#include "script/script_context.h"

namespace kindred {

class Scripts {
 public:
  // Of scripts that came with EVAL.
  static constexpr size_t kCallersMax = 4096;

  // Parses it unless it is known. The error is Redis's, with its code word.
  absl::StatusOr<std::shared_ptr<const Script>> Add(std::string_view source, bool stays);
  // `sha` in any case. Null: there is none.
  std::shared_ptr<const Script> Find(std::string_view sha) const;
  void Flush();

  // The functions, as the roster has them.
  void set_libraries(std::string_view text);
  std::shared_ptr<const FunctionLibraries> libraries() const {
    std::lock_guard lock(mutex_);
    return libraries_;
  }

  size_t size() const;
  size_t bytes() const;                    // of their text
  std::vector<std::string> Stays() const;  // the texts that SCRIPT LOAD has brought

  // All commands of the server: a script is told of one that it may not use that it may not, and of
  // one that does not exist that it does not. REQUIRES: as below, before any script runs.
  void set_commands(const CommandTable& commands) { commands_ = &commands; }
  const CommandTable* commands() const { return commands_; }
  // Why the user of this name may not run a command in the database that clients call `db`; nothing
  // if it is allowed. An unrestricted user has the empty name, and is not checked.
  struct Refusal {
    std::string text;    // without a code word
    uint8_t reason = 0;  // for ACL LOG, as the next (ScriptTrace::Denial)
    std::string object;
  };
  using Permissions = std::function<std::optional<Refusal>(std::string_view user, const CommandRow&,
                                                           Args, uint8_t db)>;
  void set_permissions(Permissions permissions) { permissions_ = std::move(permissions); }
  std::optional<Refusal> Denied(std::string_view user, const CommandRow& row, Args args,
                                uint8_t db) const {
    if (user.empty() || permissions_ == nullptr) return std::nullopt;
    return permissions_(user, row, args, db);
  }
  // How many clients a message would reach; null: none.
  using Audience = std::function<uint64_t(bool shard, std::string_view channel)>;
  void set_audience(Audience audience) { audience_ = std::move(audience); }
  uint64_t AudienceOf(bool shard, std::string_view channel) const {
    return audience_ == nullptr ? 0 : audience_(shard, channel);
  }
  // Sets the function that counts what scripts have called; may be null.
  void set_counter(std::function<void(const ScriptTally&)> counter) {
    counter_ = std::move(counter);
  }
  void Count(const ScriptTally& tally) const {
    if (counter_ != nullptr && !(tally.commands.empty() && tally.errors.empty())) counter_(tally);
  }
  // Where redis.log goes.
  void set_log(std::function<void(int level, std::string_view text)> log) { log_ = std::move(log); }
  void Log(int level, std::string_view text) const {
    if (log_ != nullptr) log_(level, text);
  }

 private:
  struct Known {
    std::shared_ptr<const Script> script;
    bool stays = false;
  };

  const CommandTable* commands_ = nullptr;
  Permissions permissions_;
  Audience audience_;
  std::function<void(const ScriptTally&)> counter_;
  std::function<void(int, std::string_view)> log_;
  mutable Mutex mutex_;
  absl::flat_hash_map<std::string, Known> scripts_ GUARDED_BY(mutex_);
  std::deque<std::string> callers_ GUARDED_BY(mutex_);  // shas, in the order in which they came
  size_t bytes_ GUARDED_BY(mutex_) = 0;
  std::shared_ptr<const FunctionLibraries> libraries_ GUARDED_BY(mutex_) =
      std::make_shared<FunctionLibraries>();
};

}  // namespace kindred

#endif  // KINDRED_SCRIPT_SCRIPTS_H_
