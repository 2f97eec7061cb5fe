#include "tools/manual_page.h"

#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "fmt/format.h"
#include "tools/command_line.h"

namespace kindred {
namespace {

// As text that stands for itself, also at the beginning of a line and between quotes.
std::string Escaped(std::string_view text) {
  std::string out = text.starts_with('.') || text.starts_with('\'') ? "\\&" : "";
  for (const char c : text) {
    switch (c) {
      case '\\':
        out += "\\e";
        break;
      case '-':
        out += "\\-";  // The character that one types, not a hyphen.
        break;
      case '"':
        out += "\\(dq";
        break;
      case '~':
        out += "\\(ti";
        break;
      case '^':
        out += "\\(ha";
        break;
      case '`':
        out += "\\(ga";
        break;
      case '\n':
        out += ' ';
        break;
      default:
        out += c;
    }
  }
  return out;
}

std::string Sentence(std::string_view text) {
  return Escaped(text) + (text.empty() || text.ends_with('.') ? "" : ".");
}

std::string OptionEntry(const CLI::Option& option) {
  std::vector<std::string> names;
  for (const std::string& name : Names(option)) {
    names.push_back(fmt::format("\\fB{}\\fP", Escaped(name)));
  }
  const std::string value = ValueName(option);
  if (!value.empty()) {
    const std::string shown = fmt::format("\\fI{}\\fP", Escaped(value));
    if (names.empty()) {
      names.push_back(shown);
    } else {
      names.back() += " " + shown;
    }
  }
  std::string entry =
      fmt::format(".TP\n{}\n{}\n", absl::StrJoin(names, ", "), Sentence(option.get_description()));
  if (const std::string text = option.get_default_str(); !text.empty()) {
    entry += fmt::format("Default: {}.\n", Escaped(text));
  }
  return entry;
}

// The options of `app`, those of a group below its name.
std::string OptionEntries(const CLI::App& app) {
  std::string entries;
  std::string last_group = "Options";  // CLI11's name for those without one
  for (const CLI::Option* option : ShownOptions(app)) {
    if (const std::string& group = option->get_group(); group != last_group) {
      entries += fmt::format(".SS {}\n", Escaped(group));
      last_group = group;
    }
    entries += OptionEntry(*option);
  }
  return entries;
}

std::string Positionals(const CLI::App& app) {
  std::string text;
  for (const CLI::Option* option : ShownOptions(app)) {
    if (option->nonpositional()) continue;
    const std::string value = fmt::format("\\fI{}\\fP", Escaped(ValueName(*option)));
    text += option->get_required() ? " " + value : fmt::format(" [{}]", value);
  }
  return text;
}

}  // namespace

std::string ManualPage(const CLI::App& app, std::string_view version, std::string_view date) {
  const std::string& program = app.get_name();
  const std::pair<std::string, std::string> title =
      absl::StrSplit(app.get_description(), absl::MaxSplits(": ", 1));
  std::string page = fmt::format(".TH {} 1 \"{}\" \"{} {}\" \"User Commands\"\n",
                                 absl::AsciiStrToUpper(program), date, program, version);
  page += fmt::format(".SH NAME\n{} \\- {}\n.SH SYNOPSIS\n", program, Escaped(title.second));
  std::string sections;
  for (const CLI::App* command : ShownCommands(app)) {
    const std::string name = fmt::format("{} {}", program, command->get_name());
    page += fmt::format("\\fB{}\\fP{} [\\fIoption\\fP ...]\n.br\n", name, Positionals(*command));
    sections += fmt::format(".SH {}\n{}\n", absl::AsciiStrToUpper(name),
                            Sentence(command->get_description()));
    sections += OptionEntries(*command);
  }
  page += fmt::format("\\fB{}\\fP [\\fIoption\\fP]\n", program);
  return page + ".SH OPTIONS\n" + OptionEntries(app) + sections;
}

}  // namespace kindred
