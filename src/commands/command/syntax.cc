#include "command/syntax.h"

#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "command/argument_docs.h"

namespace kindred {
namespace {

std::string ArgumentSyntax(const ArgumentDoc& argument);

std::string Joined(const std::vector<ArgumentDoc>& arguments, const char* separator) {
  return absl::StrJoin(arguments, separator, [](std::string* out, const ArgumentDoc& argument) {
    out->append(ArgumentSyntax(argument));
  });
}

// What stands behind the token.
std::string ValueSyntax(const ArgumentDoc& argument) {
  if (argument.type == "oneof") return Joined(argument.parts, " | ");
  if (argument.type == "block") return Joined(argument.parts, " ");
  return argument.name;
}

std::string ArgumentSyntax(const ArgumentDoc& argument) {
  const bool is_pure_token = argument.type == "pure-token";
  const std::string token(argument.token);
  std::string text = is_pure_token ? token : ValueSyntax(argument);
  const std::string again = argument.multiple_token ? token + " " + text : text;
  if (argument.multiple) absl::StrAppend(&text, " [", again, " ...]");
  // The brackets of an option that is nothing but a choice hold the choice together, too.
  const bool is_bare = argument.optional && token.empty();
  if (argument.type == "oneof" && !is_bare) text = "<" + text + ">";
  if (!token.empty() && !is_pure_token) text = token + " " + text;
  return argument.optional ? "[" + text + "]" : text;
}

}  // namespace

std::string SyntaxOf(const CommandRow& row) {
  std::string text = TypedName(row);
  const std::vector<ArgumentDoc> arguments = ParseArgumentDocs(row.arguments);
  if (!arguments.empty()) absl::StrAppend(&text, " ", Joined(arguments, " "));
  return text;
}

std::string TypedName(const CommandRow& row) {
  return absl::AsciiStrToUpper(absl::StrReplaceAll(std::string(row.name), {{"|", " "}}));
}

}  // namespace kindred
