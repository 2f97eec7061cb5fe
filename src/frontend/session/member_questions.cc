#include "session/member_questions.h"

#include <optional>
#include <vector>

#include "base/bytes.h"
#include "node/node.h"
#include "session/server.h"

namespace kindred {
namespace {

constexpr std::string_view kClientTopic = "client ";
constexpr std::string_view kKindredTopic = "kindred ";
constexpr std::string_view kInvalidateTopic = "invalidate ";
constexpr std::string_view kScriptsTopic = "scripts ";

constexpr size_t kShaDigits = 40;
constexpr size_t kAnsweredScriptBytesMax = size_t{16} << 20;  // Further scripts are left out.

std::string TextsOfScripts(const Scripts& scripts, std::string_view shas) {
  std::string texts;
  for (ByteReader in(shas); in.remaining() > 0 && texts.size() < kAnsweredScriptBytesMax;) {
    if (const auto script = scripts.Find(in.Bytes())) ByteWriter(&texts).Bytes(script->source);
  }
  return texts;
}

std::optional<std::string> RunForMember(Server& server, std::string_view question, Peer from,
                                        uint64_t now_ms) {
  std::vector<std::string_view> args;
  const std::string_view container = question.substr(0, question.find(' '));
  ByteReader in(question.substr(container.size() + 1));
  while (in.remaining() > 0) args.push_back(in.Bytes());
  if (!in.ok() || args.size() < 2) return std::nullopt;
  const SessionCommand* const command =
      server.SessionCommandOf(server.commands().FindSubcommand(container, args[1]));
  if (command == nullptr || command->for_member == nullptr || !command->row.ArityFits(args.size()))
    return std::nullopt;
  return command->for_member(server, args, from, now_ms);
}

std::string QuestionOfCommand(std::string_view topic, Args args) {
  std::string question(topic);
  ByteWriter out(&question);
  for (const std::string_view arg : args) out.Bytes(arg);
  return question;
}

bool IsCommandQuestion(std::string_view question) {
  return question.starts_with(kClientTopic) || question.starts_with(kKindredTopic);
}

}  // namespace

std::string ClientQuestion(Args args) { return QuestionOfCommand(kClientTopic, args); }
std::string KindredQuestion(Args args) { return QuestionOfCommand(kKindredTopic, args); }

std::optional<std::string> ScriptsQuestion(const Scripts& scripts, const CommandRow& row,
                                           Args args) {
  Args shas;
  if (row.name.starts_with("evalsha")) shas = args.subspan(1, 1);
  if (row.name == "script|exists" || row.name == "script|show") shas = args.subspan(2);
  std::string lacking;
  for (const std::string_view sha : shas) {
    if (sha.size() == kShaDigits && scripts.Find(sha) == nullptr) ByteWriter(&lacking).Bytes(sha);
  }
  if (lacking.empty()) return std::nullopt;
  return std::string(kScriptsTopic) + lacking;
}

void AddAnsweredScripts(const MemberAnswers& answers, Scripts& scripts) {
  for (const auto& [peer, texts] : answers) {
    for (ByteReader in(texts); in.remaining() > 0;) {
      const std::string_view text = in.Bytes();
      if (in.ok()) scripts.Add(text, /*stays=*/false).IgnoreError();
    }
  }
}

MemberAnswers UnderstoodAnswers(std::string_view question, const MemberAnswers& answers) {
  if (!IsCommandQuestion(question) && !question.starts_with(kInvalidateTopic) &&
      !question.starts_with(kScriptsTopic))
    return answers;
  MemberAnswers understood;
  for (const auto& [peer, answer] : answers) {
    if (answer.starts_with('+')) understood[peer] = answer.substr(1);
  }
  return understood;
}

std::string Server::AnswerMember(std::string_view question, Peer from, uint64_t now_ms) {
  if (question.starts_with("report ")) return Report(question, now_ms);
  std::optional<std::string> answer;
  if (IsCommandQuestion(question)) {
    answer = RunForMember(*this, question, from, now_ms);
  } else if (question.starts_with(kInvalidateTopic)) {
    answer = tracking_.OnBatch(from, question.substr(kInvalidateTopic.size()), now_ms);
    // A node that stops reports no target as gone. They are lost with its link.
    if (answer.has_value() && shared_.cluster().stands_down()) answer->clear();
  } else if (question.starts_with(kScriptsTopic)) {
    answer = TextsOfScripts(shared_.scripts(), question.substr(kScriptsTopic.size()));
  } else {
    return clients_.Named(ClientFilter::OfType(ParseClientType(question)), now_ms);
  }
  return answer.has_value() ? "+" + *answer : std::string();
}

void SendRedirected(Server& server, Node& node, uint64_t now_ms) {
  for (const auto& [to, batch] : server.tracking().TakeBatches(now_ms)) {
    const auto on_answer = [&server, peer = to](const MemberAnswers& answers, const Turn& turn) {
      const MemberAnswers understood = UnderstoodAnswers(kInvalidateTopic, answers);
      std::optional<std::string_view> answer;
      if (!understood.empty()) answer = understood.begin()->second;
      server.tracking().OnBatchAnswered(peer, answer, *turn.view);
    };
    node.AskMembers(std::string(kInvalidateTopic) + batch, to,
                    now_ms + RedirectTimeoutMs(server.request_timeout_ms()), on_answer, now_ms);
  }
}

}  // namespace kindred
