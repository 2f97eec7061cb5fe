// What the servers of a cluster ask each other for their clients, as the texts of ReportAsk and
// ReportTell:
//
//   "client " bytes(argument)*   a CLIENT command (SessionCommand::for_member)
//   "kindred " bytes(argument)*  the same for a KINDRED command
//   "invalidate " batch          clients/remote_redirects.h
//   "scripts " bytes(sha)*       answered with bytes(text)* of those that are known
//   "report " ...                session/node_report.h
//   any other text               a type of CLIENT LIST (empty: any), for the named clients
//
// The answers to the first four begin with "+". One without that means that the member has not
// understood the question.
//
// Any thread.
#ifndef KINDRED_SESSION_MEMBER_QUESTIONS_H_
#define KINDRED_SESSION_MEMBER_QUESTIONS_H_

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "command/row.h"
#include "message/outbox.h"

namespace kindred {

class Node;
class Scripts;
class Server;

using MemberAnswers = std::map<Peer, std::string>;

std::string ClientQuestion(Args args);
std::string KindredQuestion(Args args);
// For the scripts that the command names by their SHA-1 and this node lacks, if any.
std::optional<std::string> ScriptsQuestion(const Scripts& scripts, const CommandRow& row,
                                           Args args);
void AddAnsweredScripts(const MemberAnswers& answers, Scripts& scripts);
// Those of the members that have understood the question, without the "+".
MemberAnswers UnderstoodAnswers(std::string_view question, const MemberAnswers& answers);

// Sends what waits for redirect targets at other nodes. On the loop of `node`.
void SendRedirected(Server& server, Node& node, uint64_t now_ms);

}  // namespace kindred

#endif  // KINDRED_SESSION_MEMBER_QUESTIONS_H_
