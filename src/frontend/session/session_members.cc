// How a session asks the other members before it runs a command (session/member_questions.h).
#include <memory>
#include <set>
#include <utility>

#include "session/server.h"
#include "session/session.h"

namespace kindred {

bool Session::AsksMembers(const SessionCommand& command, Args args, uint64_t now_ms) {
  if (command.question == nullptr) return false;
  const bool has_asked = member_answers_ != nullptr;
  if (!has_asked && !node_.is_alone() && face() != Face::kSentinel &&
      AskMembers(command.question(*this, args), now_ms))
    return true;
  silent_members_ = has_asked ? OtherMembers(node_.view()) : std::set<Peer>();
  std::erase_if(silent_members_, [this](Peer peer) { return member_answers_->contains(peer); });
  return command.settles != nullptr && AsksAgain(command, args, now_ms);
}

bool Session::AsksAgain(const SessionCommand& command, Args args, uint64_t now_ms) {
  if (member_answers_ == nullptr) member_answers_ = std::make_shared<MemberAnswers>();
  if (asks_until_ms_ == 0) asks_until_ms_ = now_ms + server_.request_timeout_ms();
  if (command.settles(*this, args, *member_answers_) || now_ms >= asks_until_ms_) {
    asks_until_ms_ = 0;
    return false;
  }
  member_answers_.reset();
  question_request_ = node_.NewRequestId();
  asks_again_ = true;
  return true;
}

// EVAL leaves its script at one node, and a pool may send EVALSHA to another.
bool Session::FetchesScripts(const CommandRow& row, Args args, uint64_t now_ms) {
  if (face() != Face::kPlain || node_.is_alone()) return false;
  Scripts& scripts = server_.shared().scripts();
  if (member_answers_ == nullptr) return AskMembers(ScriptsQuestion(scripts, row, args), now_ms);
  AddAnsweredScripts(TakeMemberAnswers(), scripts);
  return false;
}

bool Session::AskMembers(const std::optional<std::string>& question, uint64_t now_ms) {
  if (!question.has_value()) return false;
  question_request_ = node_.NewRequestId();
  new_requests_.push_back(question_request_);
  member_answers_ = std::make_shared<MemberAnswers>();
  // The session may be gone by then.
  const auto on_answers = [id = question_request_, asked = *question, kept = member_answers_](
                              const MemberAnswers& answers, const Turn& turn) {
    *kept = UnderstoodAnswers(asked, answers);
    turn.out->replies.push_back({id, 0, {}, {}});
  };
  const uint64_t timeout_ms = server_.request_timeout_ms() + node_.view().extra_timeout_ms();
  node_.AskMembers(*question, std::nullopt, now_ms + timeout_ms, on_answers, now_ms);
  return true;
}

Session::Ran Session::AwaitMembers() {
  waits_for_ = question_request_;
  stalled_ = true;
  return Ran::kWaits;
}

MemberAnswers Session::TakeMemberAnswers() {
  return member_answers_ == nullptr ? MemberAnswers() : std::exchange(*member_answers_, {});
}

}  // namespace kindred
