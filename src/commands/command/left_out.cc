#include "command/left_out.h"

#include <algorithm>
#include <string_view>

#include "command/handler_tools.h"
#include "fmt/format.h"
#include "resp/errors.h"

namespace kindred {
namespace {

struct LeftOutFeature {
  std::string_view name;
  std::string_view commands;  // between them one space; one that ends in a dot is a prefix
};

constexpr LeftOutFeature kLeftOutFeatures[] = {
    {"this search command", "ft."},
    {"time series", "ts."},
    {"cuckoo filters", "cf."},
    {"count-min sketches", "cms."},
    {"top-k sketches", "topk."},
    {"t-digests", "tdigest."},
    {"HOTKEYS, but it has KINDRED HOT", "hotkeys"},
    {"vector sets",
     "vadd vcard vdim vemb vgetattr vinfo vismember vlinks vrandmember vrange vrem vsetattr vsim"},
    {"arrays",
     "arcount ardel ardelrange arget argetrange argrep arinfo arinsert arlastitems arlen armget "
     "armset arnext arop arring arscan arseek arset"},
};

bool IsAmong(std::string_view typed, std::string_view commands) {
  while (!commands.empty()) {
    const std::string_view command = commands.substr(0, commands.find(' '));
    if (SameWord(command.ends_with('.') ? typed.substr(0, command.size()) : typed, command))
      return true;
    commands.remove_prefix(std::min(command.size() + 1, commands.size()));
  }
  return false;
}

}  // namespace

std::string MissingCommandError(Args args) {
  for (const LeftOutFeature& feature : kLeftOutFeatures) {
    if (IsAmong(args[0], feature.commands))
      return fmt::format("{}(Kindred does not have {})", UnknownCommand(args), feature.name);
  }
  return UnknownCommand(args);
}

}  // namespace kindred
