#ifndef KINDRED_SESSION_SESSION_H_
#define KINDRED_SESSION_SESSION_H_

// One client's conversation: bytes in, replies out in the order of the commands. Parses, answers
// what needs no keys itself, submits the rest to the loop's Node, and keeps the replies of commands
// that finish out of order until their turn has come (session/reply_chain.h).
//
// Commands on keys that depend on earlier ones wait in its pipeline (pipeline/pipeline.h). Others
// that have to wait stay in the input, unparsed, and with them all that is behind.
//
// Owned by the loop that owns the connection. No sockets in it: network/connection feeds it and
// takes its output.

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "acl/audit_log.h"
#include "base/byte_pipe.h"
#include "clients/admission.h"
#include "clients/clients.h"
#include "clients/tracking.h"
#include "clients/waiters.h"
#include "node/node.h"
#include "pipeline/pipeline.h"
#include "resp/command_parser.h"
#include "session/command_timer.h"
#include "session/member_questions.h"
#include "session/reply_chain.h"
#include "session/reply_window.h"
#include "session/session_user.h"
#include "state/room.h"
#include "stats/hot_keys.h"
#include "stats/statistics.h"

namespace kindred {

class ClusterClient;
class FollowUp;
class Server;  // session/server.h: configuration, clients, statistics of the process
class Transaction;
struct AclVerdict;
struct SessionCommand;

// Bounds of one session, beside that of its ReplyWindow. At the first, and while the window is
// full, no command is run and reading pauses until replies have been taken: by its connection,
// which needs no help of the client for that, but perhaps of the disk or of other nodes. At the
// second, reading pauses until the command that waits has run.
inline constexpr size_t kOutputWaitingBytesMax = size_t{1} << 20;
inline constexpr size_t kInputWaitingBytesMax = size_t{1} << 20;
// So much of its commands may wait in the pipeline.
inline constexpr size_t kPipelineBytesMax = size_t{2} << 20;
// A smaller reply is built in any case. The connection checks the limits once more before it sends.
inline constexpr size_t kAlwaysBuiltBytes = size_t{64} << 10;
// So many commands are run in one turn of the loop; then it is the turn of others.
inline constexpr size_t kCommandsPerTurn = 128;

class Session final : private Pipeline::Owner {
 public:
  struct Peername {
    std::string client;  // "127.0.0.1:50312"
    std::string local;   // "127.0.0.1:7001"
    int fd = -1;
    bool tls = false;
    std::function<void()> wake = {};  // Client::wake
    bool is_internal = false;
    Admission* admission = nullptr;  // Of its loop. Null: its commands never wait for room.
    uint64_t connection = 0;         // As the loop numbers it.
  };
  // `server` and `node` outlive the session.
  Session(Server& server, Node& node, Face face, Peername names, uint64_t now_ms);
  ~Session();  // Abandons what is in flight.
  Session(const Session&) = delete;
  Session& operator=(const Session&) = delete;

  // More bytes from the client; they need not outlive the call. Runs what can run now.
  void OnBytes(std::string_view bytes, uint64_t now_ms);

  // The reply of a request of this session (one of TakeNewRequests).
  void OnReply(const Outbox::Reply& reply, uint64_t now_ms);

  // Starts the commands of the pipeline that may when `durable` is durable. False: there are none.
  bool StartWaiting(uint64_t durable, uint64_t now_ms);
  // Commands have been read that would not take effect without the session. Later ones may have.
  bool has_waiting() const { return pipeline_.keeps_any(); }

  // Ids of requests that became pending since the last call: the loop routes their replies here.
  std::vector<uint64_t> TakeNewRequests();

  // Appends to `out` all reply bytes that may leave when `durable` is durable.
  void TakeOutput(uint64_t durable, std::string* out);
  // The first sequence that a reply or a command waits for; 0 when nothing waits for the disk.
  uint64_t WaitsFor() const;

  // The disk has not moved for as long as a request may take: what waits for it is unknown.
  void GiveUpOnDisk(uint64_t durable);
  // Its client is a gateway, which is told failures as values (ReplyChain::TagFailures), and has no
  // client-output-buffer-limit.
  void ServeGateway() {
    chain_.TagFailures();
    has_gateway_ = true;
  }

  // Commands have arrived that did not run because too much output waited, and now they could: the
  // loop calls OnBytes with nothing once it has sent what it took.
  bool WantsToRun() const { return stalled_ && CanRun(); }

  // A turn of the loop begins: as many commands as a turn may have can run.
  void BeginTurn() { commands_left_ = kCommandsPerTurn; }
  // The turn has taken long enough: no more commands run in it.
  void EndTurn() { commands_left_ = 0; }
  // It has waited for room, and the loop is about to call OnBytes with nothing.
  void OnAdmitted(uint64_t now_ms);
  // Commands wait for the next turn: the loop calls BeginTurn and OnBytes with nothing in it.
  bool WaitsForTurn() const { return stalled_ && commands_left_ == 0; }

  // Something waits for time to pass: a pause, a sleep or a blocking command.
  bool WantsTicks() const {
    return sleeps_until_ms_ != 0 || is_paused() || blocked_ != nullptr || piped_reply_ != nullptr ||
           awaits_handshake_ || asks_again_ || awaits_roster_;
  }
  // The loop calls OnTick at its first tick from this time on.
  static constexpr uint64_t kNoTick = UINT64_MAX;
  uint64_t TickAtMs() const {
    return blocked_ != nullptr ? BlockedTickAtMs() : WantsTicks() ? 0 : kNoTick;
  }
  void OnTick(uint64_t now_ms);

  // A blocking command has found nothing.
  bool is_blocked() const { return client_.awaits_element; }
  // That, and no try of it is in flight.
  bool AwaitsElement() const { return blocked_ != nullptr && blocked_->request == 0; }
  // Then: the loop calls OnTick at once.
  bool IsWoken() const {
    return AwaitsElement() && (client_.is_woken || client_.wait != Client::Wait::kIdle);
  }

  // Too much is in flight or waiting to be sent: stop reading until it shrinks.
  bool ReadingPaused() const;
  // QUIT, a protocol error, CLIENT KILL: close when the output that was taken has been sent.
  bool CloseAfterOutput() const;
  // Of commands that have arrived and have not been run; and of replies that are known and have not
  // been taken.
  size_t input_bytes() const { return input_.size() - input_begin_; }
  size_t output_bytes() const { return chain_.bytes(); }
  // A reply has passed the client's limits while it was built: the connection is to close.
  bool has_dropped_reply() const { return has_dropped_reply_; }
  // It closes, as a command has passed client-query-buffer-limit.
  bool has_oversized_command() const { return has_oversized_command_; }
  // It sends a file only as fast as the client reads, so that needs no output limit.
  bool paces_output() const { return paces_output_; }
  // It closes because of that: some browser was made to come here.
  bool heard_http() const { return heard_http_; }
  bool Killed() const { return client_.kill.load(std::memory_order_relaxed); }
  // Nothing is in flight, and nothing waits to be sent: for a clean shutdown.
  bool Idle() const { return chain_.empty(); }
  // That, and every command that has arrived has been run.
  bool Done() const { return Idle() && !WantsTicks() && !stalled_; }

  // For the handlers of session commands.
  Server& server() { return server_; }
  Node& node() { return node_; }
  Face face() const { return client_.face; }
  Client& client() { return client_; }
  ClusterClient* cluster_client() { return cluster_client_.get(); }  // Null on the plain face.
  int protocol() const { return protocol_; }
  void set_protocol(int protocol);
  uint8_t db() const { return db_; }
  void set_db(uint8_t db);
  Consistency& consistency() { return consistency_; }
  // As CLIENT PIPELINE-ORDER has said, or else the option. Nothing: neither has.
  std::optional<PipelineOrder> chosen_order() const;
  bool has_strict_order() const;
  void set_order(PipelineOrder order) { order_ = order; }
  Transaction& transaction() { return *transaction_; }
  void OpenTransaction();  // MULTI
  void EndTransaction();   // However it ends; also what is watched is forgotten.
  SessionUser& user() { return user_; }
  // AUTH, and HELLO with it: false if the name or the password is wrong; that is in ACL LOG then.
  // `command` is how the client wrote it.
  bool LogIn(std::string_view name, std::string_view password, std::string_view command,
             uint64_t now_ms);
  // Puts a refusal into ACL LOG, and returns its error.
  std::string Deny(const AclVerdict& verdict, const CommandRow& row, Args args, uint64_t now_ms);
  void CloseWhenAnswered() { closing_ = true; }
  // What the handler writes may leave when `sequence` is durable.
  void HoldReplyUntil(uint64_t sequence) { reply_after_ = sequence; }
  // The handler writes no reply: that comes from the change, for which the next command waits.
  void ChangeRoster(RosterChange change);
  // Likewise, from this call of the node, which follows the handler.
  using AtNode = std::function<Submitted(std::string* reply, uint64_t now_ms)>;
  void GoOnAtNode(AtNode at_node) { at_node_ = std::move(at_node); }
  // To the command's SessionCommand::question.
  MemberAnswers TakeMemberAnswers();
  const std::set<Peer>& silent_members() const { return silent_members_; }  // To the question.
  // DEBUG SLEEP: the command is answered, and the next is run, when the time has come. For this
  // client only; others go on.
  void SleepUntil(uint64_t ms) { sleeps_until_ms_ = ms; }
  // The handler writes no reply: another thread does, and the next command waits for that. If the
  // pipe breaks, the connection is closed. REQUIRES: the command is `after_all`, and not in MULTI
  void ReplyFrom(std::shared_ptr<BytePipe> pipe) { piped_reply_ = std::move(pipe); }
  // What REPLCONF has said.
  struct SyncOptions {
    bool knows_end_mark = false;
    bool is_replica = false;
    bool only_functions = false;
  };
  SyncOptions& sync_options() { return sync_options_; }
  // What the handler writes may leave when the other nodes know to what this client subscribes.
  void HoldReplyUntilHeard() { reply_when_heard_ = true; }
  // Also what was published for it before, and has not left, is dropped.
  void UnsubscribeFromAll();
  // CLIENT TRACKING. False: there is no client to redirect to, and nothing has changed.
  const TrackingOptions& tracking() const { return tracking_; }
  bool SetTracking(TrackingOptions options);
  // CLIENT CACHING: what it says holds for the next command, or transaction.
  void HeedCaching() { cached_commands_ = 2; }
  bool heeds_caching() const { return cached_commands_ > 0; }
  // The client is StackExchange.Redis, which may be shown replicas (clients/replica_roles.h).
  void JoinRoles();
  // MONITOR: from now on it is told of all clients' commands.
  void Monitor();
  // CLIENT REPLY. kSkip: the next command's reply is not wanted.
  enum class Replies : uint8_t { kOn, kOff, kSkipNext, kSkip };
  void set_replies(Replies replies);
  Replies replies() const { return replies_; }
  void ResetState();  // As for a new connection, but it keeps its id and what is in flight.

 private:
  // Stands for a request that time answers: the end of a sleep. Requests have smaller numbers.
  static constexpr uint64_t kSleepRequest = UINT64_MAX;

  // Stands for the command that runs, or the step of EXEC, among those that are audited.
  static constexpr uint64_t kAuditedNow = 0;

  // Stands for all tries of a blocking command.
  static constexpr uint64_t kBlockedRequest = UINT64_MAX - 1;

  // A blocking command that has not been answered.
  struct Blocked {
    const CommandRow* row = nullptr;
    std::vector<std::string> args;
    Consistency consistency;
    uint64_t request = 0;                  // of the try in flight; 0: none is
    uint64_t until_ms = kNoTick;           // the first millisecond after its timeout
    uint64_t poll_ms = 0, poll_at_ms = 0;  // 0: the first try has not ended
    bool was_woken = false;                // for the next try, or the one in flight
    size_t alone = 0;  // not 0: a key has another type, so they are tried one by one; this one next
    Waiters::Try tried = {};    // by the last try, unless that was the first
    uint64_t round_writes = 0;  // tried.writes of the last try of all its keys
    bool is_tracked = false;
  };

  // Whether a command has run, or waits for a reply and is to be tried again.
  enum class Ran { kYes, kWaits };

  // What the next command waits for: until the pipeline's commands have all started, and its
  // transactions have ended; or until it is empty.
  enum class Awaits : uint8_t { kNothing, kStarts, kEnds };

  bool CanRun() const;
  bool IsAwaited(Awaits what) const;
  size_t Run(std::string_view input, uint64_t now_ms);
  void LookAhead(std::string_view input);
  void MakeRoom();
  void RunInput(uint64_t now_ms);
  void DropRunInput();
  void NextReply();
  void NoteInput();
  void NoteOutput();
  Ran Execute(Args args, const Consistency& consistency, bool within_with, uint64_t now_ms);
  Ran ExecuteHere(const CommandRow& row, Args args, uint64_t now_ms);
  // What becomes of a command that the node takes from nobody just now; nothing if it does.
  std::optional<Ran> HoldBack(const CommandRow& row, Args args, uint64_t now_ms);
  // The same under maxmemory and min-replicas-to-write. `row` and `args` are refused if `writes`
  // may not run: the command itself, or one that EXEC has queued.
  std::optional<Ran> HoldBackWrite(const CommandRow& writes, Args its_args, const CommandRow& row,
                                   Args args, uint64_t now_ms);
  const CommandRow* RowAtNode(const SessionCommand& command, Args args);
  bool IsDisabled(const SessionCommand& command) const;
  Ran ExecuteWith(Args args, uint64_t now_ms);
  // `called` is the command as COMMAND and ACL know it, `row` what the node runs of it: mostly the
  // same.
  Ran Submit(const CommandRow& called, const CommandRow& row, Args args,
             const Consistency& consistency, uint64_t now_ms);
  void SubmitNow(const Request& request, std::optional<Footprint> footprint,
                 std::unique_ptr<FollowUp> follow_up, uint64_t now_ms);
  Request RequestOf(const CommandRow& row, Args args, const Consistency& consistency,
                    uint64_t now_ms);

  // The pipeline (session_pipeline.cc).
  Footprint FootprintOf(const CommandRow& row, Args args);
  bool MayWaitInPipeline(const CommandRow& row, const Footprint& footprint) const;
  bool HasToWait(Awaits what);
  void Pend(uint64_t id, const Admission::Ticket& ticket, uint64_t now_ms);
  bool MayOverlapExec();
  uint64_t AddCompound(Request compound, uint64_t now_ms);
  void OnStarted(uint64_t id, uint64_t now_ms) override;
  void OnSubmitted(uint64_t request) override { new_requests_.push_back(request); }
  void OnAnswered(uint64_t id, std::string_view reply, const Failure& failure, uint64_t after,
                  uint64_t now_ms) override;

  // Questions to the other members (session_members.cc). True: one has been asked, and the command
  // is to be tried again when `question_request_` is answered.
  bool AsksMembers(const SessionCommand& command, Args args, uint64_t now_ms);
  bool AsksAgain(const SessionCommand& command, Args args, uint64_t now_ms);
  bool FetchesScripts(const CommandRow& row, Args args, uint64_t now_ms);
  bool AskMembers(const std::optional<std::string>& question, uint64_t now_ms);
  Ran AwaitMembers();

  // Admission control (session_admission.cc).
  Admission::Ticket TicketOf(const CommandRow& row, Args args);
  Admission::Ticket TicketOfExec();
  Admission::Ticket AsWaiting(Admission::Ticket ticket, bool is_cheap = false) const;
  bool Admit(const Admission::Ticket& ticket, uint64_t now_ms);  // False: the command waits.
  void Expect(uint64_t request, const Admission::Ticket& ticket, uint64_t now_ms);
  void Abandon(uint64_t request);

  // Blocking commands (session_blocking.cc).
  void BeginBlocking(const CommandRow& row, Args args, const Consistency& consistency,
                     uint64_t now_ms);
  void TryBlocked(uint64_t now_ms);
  void OnTried(std::string_view reply, const Failure& failure, uint64_t after, uint64_t now_ms);
  uint64_t NextPollMs(bool has_failed) const;
  uint64_t BlockedTickAtMs() const;
  void TickBlocked(uint64_t now_ms);
  // Whether a read at this level may miss a write that a majority has.
  bool MayBeStale(const Level& read) const;
  void EndBlocked(std::string_view reply, const Failure& failure, uint64_t after);
  void LeaveLines(bool is_served);
  void NotePipeline(size_t command_bytes, size_t arrived_bytes);

  // Tracking, and what follows a command (session_follow_up.cc).
  bool tracks_reads() const { return tracking_.RemembersReads(heeds_caching()); }
  // The client keeps copies of the keys that the command is about to read.
  void RememberReads(const CommandRow& row, Args args);
  void NoteReadLevel(const Level& read);
  uint64_t writer() const;
  std::unique_ptr<FollowUp> PlanFollowUp(const CommandRow& row, Args args);  // Null: nothing does.
  void PlanFollowUpsOfExec();

  // For clients with an old slot map (session_cluster.cc). True: it was answered with MOVED.
  bool IsRedirected(const CommandRow& row, Args args, bool within_with, uint64_t now_ms);
  std::vector<bool> ExtraVnodes(const CommandRow& row, Args args, uint64_t now_ms);

  // For clients that come through Sentinel (session_roles.cc). True: the command waits.
  bool AwaitsHandshake(Args args, std::string_view behind, uint64_t now_ms);
  void LeaveRoles();

  // Transactions and what runs in several steps (session_transaction.cc).
  Ran Queue(const CommandRow& called, const CommandRow& row, const SessionCommand* command,
            Args args);
  bool IsCrossSlot(const CommandRow& row, Args args) const;
  Ran BeginSteps(const CommandRow& row, Args args, uint64_t now_ms);
  bool Watch(const CommandRow& row, Args args, uint64_t now_ms);
  void RunSteps(uint64_t now_ms);
  void AwaitStep(uint64_t request, uint64_t now_ms);
  void RunSessionStep(size_t index, uint64_t now_ms);
  Submitted SubmitStep(std::string* reply, uint64_t now_ms);
  void TakeStep(Transaction& transaction, std::string_view reply, const Failure& failure,
                uint64_t after, uint64_t now_ms);
  void CountStep(Transaction& transaction, uint64_t after);
  uint8_t NextDb() const;  // Of the next command, behind the SELECTs that are queued.
  void EndSteps(uint64_t now_ms);
  void AnswerSteps(const Transaction& transaction, uint64_t now_ms);
  void TellExec(const Transaction& transaction, uint64_t now_ms);
  void NoteTransaction();
  bool in_transaction() const { return client_.queued.load(std::memory_order_relaxed) >= 0; }

  // The audit log (session_access.cc). A record is begun before its command has any effect, and
  // written with the reply, or else when the session ends.
  AuditRecord AuditRecordOf(std::string_view command);
  // Nothing: it is not administrative. Without `args` the record shows none.
  std::optional<AuditRecord> AuditRecordOf(const CommandRow& row, Args args);
  void BeginAudit(const CommandRow& row, Args args);
  void EndAudit(uint64_t request, std::string_view reply);
  void AuditRefusal(const CommandRow& row, std::string_view reply);

  // The user whose permissions a script has; empty: all.
  std::string_view ScriptUser() override {
    return user_.MayDoAnything() ? std::string_view() : Acl::NameInRequests(user_.user());
  }
  // By which a script has this session answer INFO and its like (session_script.cc).
  std::shared_ptr<const ScriptCaller> AsScriptCaller();
  void RunForScript(Args args, ReplyWriter& reply, uint64_t now_ms);
  void AuditScript(const CommandRow& row, Args args, uint8_t db, std::string_view reply);
  bool IsPaused(const CommandRow& row, Args args, uint64_t now_ms);
  bool is_paused() const { return client_.blocked.load(std::memory_order_relaxed); }
  void BeginCommand(const CommandRow& row, Args args);
  // That without MONITOR; and only MONITOR.
  void BeginUntold(const CommandRow& row, Args args);
  void ChargeWrite(Args args);
  bool AwaitsStore(const CommandRow& row);
  void CountCommand(const CommandRow& row, Args args, uint8_t db);
  void Tell(const CommandRow& row, Args args, uint8_t db);
  void TakePipedReply();
  void TakeMonitored();
  bool HasMessages() const { return client_.message_bytes.load(std::memory_order_relaxed) > 0; }
  void TakeMessages();
  void AnswerWhenHeard(size_t before, std::string* out, uint64_t now_ms);
  Submitted SubmitRosterChange(RosterChange change, std::string* reply, uint64_t now_ms);
  void EndRosterChange();
  // An error instead of the command; and one of a command that is known.
  Ran Refuse(std::string_view error);
  Ran HangUp();
  Ran Reject(const CommandRow& row, Args args, std::string_view error);
  // A command has run, and this is all that has come of it.
  Ran Fail(const CommandRow& row, Args args, std::string_view error);
  // A client of RESP2 that has subscribed to something could not tell replies from messages.
  bool IsOutOfContext(const CommandRow& row, Args args);
  // The user may not run the command, and was told so; or is gone.
  bool IsDenied(const CommandRow& row, Args args, uint64_t now_ms);
  // The error for that, which is in ACL LOG then; empty if the user may.
  std::string WhyDenied(const CommandRow& row, Args args, uint8_t db, uint64_t now_ms) override;
  uint64_t CheckedRights() const override { return user_.generation(); }
  uint64_t CurrentRights() const override { return user_.current_generation(); }
  // The rules may have changed since the command at `index` was queued: whether `user` may not run
  // it any more. Then its reply says so, and LogDenials will.
  bool IsDeniedAtExec(SessionUser& user, size_t index, uint8_t db, uint64_t now_ms);
  bool MayRunAllQueued();
  // That for all of a transaction that runs as compound requests.
  void CheckCompounds(uint64_t now_ms);
  AclLogEntry Denial(AclLogEntry entry, uint64_t now_ms) const;  // With its context and client.
  void LogDenials(uint64_t now_ms);                              // those of the transaction
  void Answered(std::string_view reply, uint64_t after, const Failure& failure = {});
  // The command that has begun is answered later, as the request `id`.
  void AnswerLater(uint64_t id, uint64_t after = 0);
  void AnsweredLater(uint64_t id, std::string_view reply, uint64_t after, const Failure& failure);
  void CountReply(std::string_view reply);
  // The limits of a reply that is being built (session_reply_limit.cc).
  size_t OutputBytesMax() const;
  size_t MemoryBytesMax() const;
  size_t ReplyBytesMax() const;
  size_t StepReplyBytesMax() const;  // what the earlier steps of EXEC have left of that
  void CloseIfDropped(bool is_wanted);
  void CountLookups(const Lookups& lookups) override;

  Server& server_;
  Node& node_;
  LoopStatistics& statistics_;
  LoopHotKeys& hot_keys_;
  Client client_;
  SessionUser user_;
  CommandTimer timer_;
  ReplyWindow window_;
  Admission* const admission_;
  const uint64_t connection_;
  uint64_t awaits_admission_since_ms_ = 0;  // 0: it does not.
  Admission::Ticket steps_ticket_;          // Of the WATCH or EXEC that runs.

  CommandParser parser_;
  std::string input_;       // What has arrived; whole commands that wait may be in it.
  size_t input_begin_ = 0;  // Before it, everything has been run.
  ReplyChain chain_;
  Pipeline pipeline_;
  absl::flat_hash_map<uint64_t, std::unique_ptr<Transaction>> execs_;  // That overlap, by id.
  Awaits awaits_ = Awaits::kNothing;
  std::optional<PipelineOrder> order_;
  std::vector<uint64_t> new_requests_;
  size_t looked_ahead_ = 0;                   // So many of the next commands' keys are at hand.
  std::vector<std::string_view> keys_ahead_;  // LookAhead's; kept for their memory.

  uint64_t next_write_ns_ = 0;  // See Host::ChargeWrite; by its steady clock. 0: at once.

  uint64_t waits_for_ = 0;  // The request that the next command waits for; 0: none.
  bool stalled_ = false;    // Run has stopped at a bound.
  size_t commands_left_ = kCommandsPerTurn;  // In this turn.
  bool closing_ = false;                     // No further command is run.
  bool heard_http_ = false;
  bool has_oversized_command_ = false;
  bool paces_output_ = false;
  bool has_gateway_ = false;
  bool meets_dropped_reply_ = false;  // In the command that is being answered.
  bool has_dropped_reply_ = false;
  bool input_follows_ = false;  // Behind the command that runs.
  Replies replies_ = Replies::kOn;
  uint64_t sleeps_until_ms_ = 0;                   // 0: it does not sleep.
  uint64_t reply_after_ = 0;                       // Of the handler that runs.
  bool reply_when_heard_ = false;                  // Likewise.
  AtNode at_node_;                                 // Likewise.
  uint64_t roster_request_ = 0;                    // Of a change that is in flight; 0: none.
  uint64_t question_request_ = 0;                  // Of a question to the members; 0: none.
  std::shared_ptr<MemberAnswers> member_answers_;  // Null: the next command has not asked.
  std::set<Peer> silent_members_;
  bool awaits_roster_ = false;  // See roster/roster_doubt.h.
  bool asks_again_ = false;     // The next tick answers `question_request_`.
  uint64_t asks_until_ms_ = 0;  // 0: the next command has not been put off.

  absl::flat_hash_map<uint64_t, std::unique_ptr<FollowUp>> follow_ups_;  // By request.
  absl::flat_hash_map<uint64_t, AuditRecord> audited_;  // Not answered yet; by request.
  uint64_t last_waiter_ = 0;   // The last that was blocked when the current pipeline began.
  size_t pipeline_bytes_ = 0;  // What is left of that pipeline.

  TrackingOptions tracking_;
  bool tracks_minority_ = false;  // It has read at a level that MayBeStale.
  int cached_commands_ = 0;       // For which CLIENT CACHING holds, with itself.

  std::string roles_channel_;  // Stands for the client's host; empty before JoinRoles.
  bool is_in_handshake_ = false;
  bool awaits_handshake_ = false;

  int protocol_ = 2;
  uint8_t db_ = 0;
  Consistency consistency_;
  std::unique_ptr<Transaction> transaction_;
  std::unique_ptr<ClusterClient> cluster_client_;
  std::shared_ptr<ScriptCaller> script_caller_;  // Null until the first script.
  RoomWait room_wait_;
  std::unique_ptr<Blocked> blocked_;
  std::shared_ptr<BytePipe> piped_reply_;
  SyncOptions sync_options_;
};

}  // namespace kindred

#endif  // KINDRED_SESSION_SESSION_H_
