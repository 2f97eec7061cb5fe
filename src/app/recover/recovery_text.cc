#include "recover/recovery_text.h"

#include <algorithm>

#include "fmt/format.h"

namespace kindred {
namespace {

constexpr size_t kShownIdDigits = 8;
constexpr size_t kShownRangesBytes = 200;

std::string SlotsText(int64_t vnodes, const std::string& ranges, const RecoveryFacts& facts) {
  if (vnodes == facts.vnodes) return {};
  if (ranges.size() <= kShownRangesBytes) return fmt::format("  slots {}\n", ranges);
  return fmt::format("  slots {} and more; KINDRED RECOVER lists all\n",
                     ranges.substr(0, ranges.rfind(',', kShownRangesBytes)));
}

}  // namespace

std::string LossText(const RecoveryFacts& facts) {
  std::string text =
      fmt::format("{} of {} nodes survive.{}\n", facts.survivors(), facts.nodes,
                  facts.lost.empty() ? "" : " These are given up, and can never return:");
  for (const RecoveryFacts::Lost& node : facts.lost) {
    text += fmt::format("  {}  {:<21} {}\n", node.id.substr(0, kShownIdDigits), node.address,
                        node.is_outdated ? "runs on outdated data" : "unreachable");
  }
  text += fmt::format("\n{} of {} vnodes have lost their majority.\n", facts.without_majority,
                      facts.vnodes);
  if (facts.at_risk == 0) {
    text += "Every write that a majority has acknowledged is on a survivor.\n";
  } else if (facts.at_risk > facts.without_copy) {
    text += fmt::format(
        "{} vnodes may lack acknowledged writes, those that no survivor had received.\n{}",
        facts.at_risk, SlotsText(facts.at_risk, facts.slots_at_risk, facts));
  }
  if (facts.without_copy > 0) {
    text += fmt::format("{} vnodes have no copy left, and lose their keys.\n{}", facts.without_copy,
                        SlotsText(facts.without_copy, facts.slots_without_copy, facts));
  }
  if (facts.is_moving) text += "The change in progress is replaced by the recovery.\n";
  return text;
}

std::string ChoicesText(const RecoveryFacts& facts, std::string_view address) {
  std::string text = "\nNothing was changed.\n", ids;
  for (const RecoveryFacts::Lost& node : facts.lost) ids += " " + node.id.substr(0, kShownIdDigits);
  if (facts.without_majority == 0) {
    text +=
        fmt::format("The cluster has its majorities, so `kindred {}` does this without force.\n",
                    facts.is_moving ? "cancel` or `kindred leave" : "leave` or `kindred replace");
  }
  if (facts.without_majority > 0 &&
      !std::ranges::all_of(facts.lost, &RecoveryFacts::Lost::is_outdated))
    text +=
        "If a node does not start because its log is damaged, try `kindred salvage DIR` first.\n";
  if (std::ranges::any_of(facts.lost, &RecoveryFacts::Lost::is_outdated)) {
    text += fmt::format(
        "To keep the outdated nodes with their data, though deleted keys may return:\n"
        "  kindred recover {} --keep-old\n",
        address);
  }
  return text + fmt::format(
                    "To recover, make sure that the lost nodes stay down, and run:\n"
                    "  kindred recover {} --force{}\n",
                    address, ids);
}

}  // namespace kindred
