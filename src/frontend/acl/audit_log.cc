#include "acl/audit_log.h"

#include <algorithm>
#include <mutex>

namespace kindred {

void AuditedCall::Show(std::string_view word) {
  if (args.size() > kBytesMax) return;
  if (!args.empty()) args += ' ';
  args += word.empty() ? "''" : word.substr(0, kBytesMax + 1);
  if (args.size() > kBytesMax) args.replace(kBytesMax, std::string::npos, "...");
}

AuditedCall AuditAsChange(const CommandTable&, Args words) {
  AuditedCall call;
  for (const std::string_view word : words) call.Show(word);
  return call;
}

AuditedCall AuditAsRead(const CommandTable& commands, Args words) {
  return {AuditAsChange(commands, words).args, /*only_reads=*/true};
}

std::string_view NameOf(AuditOutcome outcome) {
  switch (outcome) {
    case AuditOutcome::kOk:
      return "ok";
    case AuditOutcome::kStarted:
      return "started";
    case AuditOutcome::kUnknown:
      return "unknown";
    case AuditOutcome::kFailed:
      return "failed";
  }
  return {};
}

void AuditRecord::End(std::string_view reply) {
  if (!reply.starts_with('-')) {
    outcome = reply.empty() ? AuditOutcome::kStarted : AuditOutcome::kOk;
    return;
  }
  error = reply.substr(1, reply.find_first_of(" \r") - 1);
  // Changes of the members tell of their doubt only in words.
  const bool is_unknown =
      reply.ends_with(" may still take effect\r\n") || reply.ends_with(" may still change\r\n");
  outcome = is_unknown ? AuditOutcome::kUnknown : AuditOutcome::kFailed;
  if (!is_unknown) args.clear();  // A password may stand in the wrong place.
}

void AuditLog::Add(const AuditRecord& record) {
  const bool has_failed = record.outcome == AuditOutcome::kFailed;
  if (has_failed || record.only_reads) {
    std::lock_guard lock(mutex_);
    if ((has_failed ? failures_ : reads_).Count(record)) return;
  }
  write_(record);
}

void AuditLog::OnSecond(uint64_t now_ms) {
  std::vector<AuditRecord> counts;
  {
    std::lock_guard lock(mutex_);
    if (failures_.EndsPeriod(now_ms)) failures_.TakeCounts(&counts);
    if (reads_.EndsPeriod(now_ms)) reads_.TakeCounts(&counts);
  }
  for (const AuditRecord& count : counts) write_(count);
}

void AuditLog::Flush() { OnSecond(UINT64_MAX - kOfReads.period_ms); }

bool AuditLog::Repeats::Count(AuditRecord record) {
  record.client.resize(std::min(record.client.rfind(':'), record.client.size()));
  record.client_name.clear();
  if (const auto known = counts_.find(record); known != counts_.end()) {
    ++known->second;
    return true;
  }
  AuditRecord others{.outcome = record.outcome, .client = record.client};
  const auto is_of_host = [&](const auto& each) { return each.first.client == record.client; };
  if (counts_.size() >= limits_.all_max) {
    if (!counts_.contains(others)) others.client.clear();
  } else if (std::cmp_less(std::ranges::count_if(counts_, is_of_host), limits_.of_host_max)) {
    counts_.emplace(std::move(record), 0);
    return false;
  }
  ++counts_[others];
  return true;
}

bool AuditLog::Repeats::EndsPeriod(uint64_t now_ms) {
  if (now_ms < due_ms_) return false;
  due_ms_ = now_ms + limits_.period_ms;
  return true;
}

void AuditLog::Repeats::TakeCounts(std::vector<AuditRecord>* counts) {
  std::erase_if(counts_, [](const auto& each) { return each.second == 0; });
  for (auto& [record, count] : counts_)
    counts->emplace_back(record).repeats = std::exchange(count, 0);
}

}  // namespace kindred
