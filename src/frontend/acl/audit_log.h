// The audit log: who has run which administrative command, from where and with what outcome, and
// which logins have failed. Whatever may have changed something is written each time. A read or a
// failure is written the first time, and its repeats are counted, so that neither a monitor that
// polls nor a flood fills the disk.
//
// Any thread; one lock, which is not held while a record is written.
#ifndef KINDRED_ACL_AUDIT_LOG_H_
#define KINDRED_ACL_AUDIT_LOG_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/mutex.h"
#include "command/row.h"
#include "command/table.h"

namespace kindred {

// Only a command that passes this can be administrative. It is all that others pay for the log.
inline bool MayBeAudited(const CommandRow& row) {
  return (row.kind == RowKind::kSession || row.kind == RowKind::kKeyspace) &&
         ((row.flags & (kFlagAdmin | kFlagWrite)) != 0 ||
          (row.acl & (kAclDangerous | kAclScripting)) != 0);
}

// What the log tells of a command's arguments: never a password or a value.
struct AuditedCall {
  static constexpr size_t kBytesMax = 4096;  // The rest becomes "...".

  void Show(std::string_view word);

  std::string args;
  bool only_reads = false;
};

// `words` are the arguments behind the command's name and its subcommand's. Only their number has
// been checked.
using AuditCall = AuditedCall (*)(const CommandTable& commands, Args words);
// These show all of them.
AuditedCall AuditAsChange(const CommandTable& commands, Args words);
AuditedCall AuditAsRead(const CommandTable& commands, Args words);

enum class AuditOutcome : uint8_t {
  kOk,
  kStarted,  // The session does not hear how it ends.
  kUnknown,  // It may have taken effect, or still do so.
  kFailed,
};
std::string_view NameOf(AuditOutcome outcome);

struct AuditRecord {
  // Sets the outcome from the command's reply, which is in RESP.
  void End(std::string_view reply);
  auto operator<=>(const AuditRecord&) const = default;

  std::string command = {};  // "config set"; empty in a count of various ones
  std::string args = {};
  bool only_reads = false;
  AuditOutcome outcome = AuditOutcome::kUnknown;
  std::string error = {};   // its first word, as the rest may quote the arguments
  std::string user = {};    // empty: none has logged in, or there is no such user
  std::string client = {};  // HOST:PORT; in a count only the host
  std::string client_name = {};
  std::string_view via = {};     // a constant: "standalone", "cluster", "sentinel" or "http"
  std::string_view within = {};  // a constant: "multi" or "script"; or empty
  uint8_t db = 0;
  uint64_t repeats = 0;  // not 0: it is a count of so many that were not written
};

class AuditLog {
 public:
  using Write = std::function<void(const AuditRecord& record)>;

  struct Limits {
    uint64_t period_ms = 0;  // The counts are written so often.
    // So many different records are told apart, of one host and in all. Others are only counted.
    size_t of_host_max = 0;
    size_t all_max = 0;
  };
  static constexpr Limits kOfFailures = {60'000, 10, 100};
  static constexpr Limits kOfReads = {3'600'000, 100, 1000};

  explicit AuditLog(Write write) : write_(std::move(write)) {}

  void Add(const AuditRecord& record);
  // Writes the counts that are due.
  void OnSecond(uint64_t now_ms);
  // Writes all counts, before the node stops.
  void Flush();

 private:
  class Repeats {
   public:
    explicit Repeats(const Limits& limits) : limits_(limits) {}
    // False: it is the first of its kind, and is to be written.
    bool Count(AuditRecord record);
    bool EndsPeriod(uint64_t now_ms);
    // Forgets the kinds that have not come again since the last call.
    void TakeCounts(std::vector<AuditRecord>* counts);

   private:
    const Limits limits_;
    std::map<AuditRecord, uint64_t> counts_;
    uint64_t due_ms_ = 0;
  };

  const Write write_;
  Mutex mutex_;
  Repeats failures_ GUARDED_BY(mutex_){kOfFailures};
  Repeats reads_ GUARDED_BY(mutex_){kOfReads};
};

}  // namespace kindred

#endif  // KINDRED_ACL_AUDIT_LOG_H_
