// What a session's user may do, who he is, and what the audit log records of him.
#include <optional>
#include <string>
#include <utility>

#include "absl/strings/ascii.h"
#include "acl/acl_check.h"
#include "clients/session_errors.h"
#include "resp/errors.h"
#include "session/login.h"
#include "session/server.h"
#include "session/session.h"
#include "session/transaction.h"

namespace kindred {

bool Session::IsDenied(const CommandRow& row, Args args, uint64_t now_ms) {
  if (user_.MayDoAnything()) return false;
  const std::string error = WhyDenied(row, args, NextDb(), now_ms);
  if (!error.empty() && !closing_) Reject(row, args, error);
  return !error.empty();
}

std::string Session::WhyDenied(const CommandRow& row, Args args, uint8_t db, uint64_t now_ms) {
  if (user_.MayDoAnything()) return {};
  if (!user_.Refresh()) {
    closing_ = true;
    return DeniedAtExecText(std::nullopt);
  }
  if (user_.login_needed() && (row.flags & kFlagNoAuth) == 0) return std::string(kNoAuth);
  const AclVerdict verdict = CheckAcl(user_.user(), row, args, db);
  if (verdict.denied == AclDenied::kNothing) return {};
  client_.command.store(&row, std::memory_order_relaxed);
  return Deny(verdict, row, args, now_ms);
}

std::string Session::Deny(const AclVerdict& verdict, const CommandRow& row, Args args,
                          uint64_t now_ms) {
  server_.LogDenied(Denial(LogEntryOf(verdict, user_.user(), row, args), now_ms), now_ms);
  return DeniedText(verdict, user_.user(), row);
}

bool Session::IsOutOfContext(const CommandRow& row, Args args) {
  if (protocol_ != 2 || !client_.is_subscriber()) return false;
  const bool fits = row.name.ends_with("subscribe") || row.name == "ping" || row.name == "quit" ||
                    row.name == "reset";
  if (!fits) Reject(row, args, NotWhileSubscribed(row.name));
  return !fits;
}

bool Session::IsDeniedAtExec(SessionUser& user, size_t index, uint8_t db, uint64_t now_ms) {
  if (user.MayDoAnything()) return false;
  Transaction::Queued& queued = transaction_->queue[index];
  std::optional<AclVerdict> verdict;  // None: the user is gone, and with him soon the connection.
  if (user.Refresh()) {
    verdict = CheckAcl(user.user(), *queued.called, queued.args.args(), db);
    if (verdict->denied == AclDenied::kNothing) return false;
    transaction_->denials.push_back(
        Denial(LogEntryOf(*verdict, user.user(), *queued.called, queued.args.args()), now_ms));
  }
  queued.denied = true;
  queued.reply.clear();
  ReplyWriter(&queued.reply, protocol_).Error(DeniedAtExecText(verdict));
  return true;
}

bool Session::MayRunAllQueued() {
  if (user_.MayDoAnything()) return true;
  const auto is_allowed = [this](const Transaction::Queued& queued) {
    return user_.MayRun(*queued.called, queued.args.args(), queued.db);
  };
  return user_.Refresh() && std::ranges::all_of(transaction_->queue, is_allowed);
}

// A compound runs before what the session answers. So who each of its commands belongs to has to be
// known beforehand, which depends on nothing but names and passwords; which protocol a HELLO gives
// it; and whether a SELECT is denied, as what follows it then stays where it is.
void Session::CheckCompounds(uint64_t now_ms) {
  SessionUser user = user_;
  int protocol = protocol_;
  uint8_t db = db_;
  for (size_t i = 0; i < transaction_->queue.size(); ++i) {
    Transaction::Queued& queued = transaction_->queue[i];
    queued.protocol = protocol;
    if (IsDeniedAtExec(user, i, db, now_ms) || queued.command == nullptr) continue;
    db = queued.DbAfter(db, face() == Face::kPlain);
    const std::optional<Login> login = LoginOf(*queued.row, queued.args.args(), server_.acl());
    if ((login && !user.LogIn(login->user, login->password)) || queued.row->name != "hello")
      continue;
    std::string unused;
    ReplyWriter reply(&unused, protocol);
    HelloOptions hello;
    if (ParseHello(queued.args.args(), &hello, reply) && hello.protocol != 0)
      protocol = hello.protocol;
  }
}

bool Session::LogIn(std::string_view name, std::string_view password, std::string_view command,
                    uint64_t now_ms) {
  if (!user_.LogIn(name, password)) {
    AclLogEntry entry;
    entry.reason = AclReason::kAuth;
    entry.object = command;
    entry.user = name;
    server_.LogDenied(Denial(std::move(entry), now_ms), now_ms);
    AuditRecord record = AuditRecordOf(absl::AsciiStrToLower(std::string(command)));
    // What names no user may be a password in the wrong place.
    record.user = server_.acl().Now().users->Find(name) != nullptr ? name : "";
    record.End("-WRONGPASS");
    server_.audit_log().Add(record);
    return false;
  }
  server_.clients().ChangeWords(client_, [name](ClientWords& words) { words.user = name; });
  return true;
}

AclLogEntry Session::Denial(AclLogEntry entry, uint64_t now_ms) const {
  entry.context = in_transaction() ? "multi" : "toplevel";
  entry.client = server_.clients().Line(client_, now_ms);
  return entry;
}

void Session::LogDenials(uint64_t now_ms) {
  for (AclLogEntry& denial : transaction_->denials) server_.LogDenied(std::move(denial), now_ms);
  transaction_->denials.clear();
}

AuditRecord Session::AuditRecordOf(std::string_view command) {
  AuditRecord record = server_.AuditRecordOf(client_, command);
  if (user_.login_needed()) record.user.clear();
  if (has_gateway_) record.via = "http";
  if (in_transaction()) record.within = "multi";
  return record;
}

std::optional<AuditRecord> Session::AuditRecordOf(const CommandRow& row, Args args) {
  const AuditCall audit = server_.AuditOf(row);
  if (audit == nullptr || client_.is_internal) return std::nullopt;
  AuditRecord record = AuditRecordOf(row.name);
  if (args.empty()) return record;
  AuditedCall call = audit(server_.commands(), args.subspan(row.IsSubcommand() ? 2 : 1));
  record.args = std::move(call.args);
  record.only_reads = call.only_reads;
  return record;
}

void Session::BeginAudit(const CommandRow& row, Args args) {
  if (auto record = AuditRecordOf(row, args)) audited_[kAuditedNow] = *std::move(record);
}

void Session::EndAudit(uint64_t request, std::string_view reply) {
  if (const auto begun = audited_.extract(request)) {
    begun.mapped().End(reply);
    server_.audit_log().Add(begun.mapped());
  }
}

void Session::AuditRefusal(const CommandRow& row, std::string_view reply) {
  BeginAudit(row, {});
  EndAudit(kAuditedNow, reply);
}

Submitted Session::SubmitRosterChange(RosterChange change, std::string* reply, uint64_t now_ms) {
  change.protocol = protocol_;
  change.deadline_ms = now_ms + server_.request_timeout_ms();
  client_.changes_users = true;
  const Submitted submitted = node_.ChangeRoster(std::move(change), reply, now_ms);
  if (submitted.done) {
    EndRosterChange();
  } else {
    roster_request_ = submitted.id;
  }
  return submitted;
}

// A client that has deleted its own user hears that it is done, and is closed then. The first look
// at the users ends that user's other connections while this one is still spared; the second finds
// a deletion that came in between.
void Session::EndRosterChange() {
  roster_request_ = 0;
  user_.Refresh();
  client_.changes_users = false;
  if (!user_.Refresh()) CloseWhenAnswered();
  node_.announcer().Tell(&node_.outbox());  // CONFIG SET may have set events beside the password.
}

}  // namespace kindred
