#include "tree/detached.h"

#include <optional>
#include <string_view>
#include <vector>

#include "tree/tree_stop.h"

namespace kindred {
namespace {

constexpr std::string_view kDetachedNode = "n", kDetachedValue = "v";
// A page is loaded to be deleted, so a value counts once more for each so many bytes.
constexpr size_t kPrunedValueBytes = 32'768;

struct DetachedPage {
  PageLink link;
  bool is_value = false;
};

}  // namespace

void DetachNode(const PageLink& link, std::string* detached) {
  AppendLink(kDetachedNode, link, detached);
}

// It goes on behind a missing page, so that those of a level are loaded together.
void PruneDetached(PageSet& pages, size_t pages_max, std::string* detached) {
  std::vector<DetachedPage> stack;
  for (const NodeEntry& entry : ParseEntries(*detached))
    stack.push_back({entry.link(), entry.key == kDetachedValue});
  bool has_missed = false;
  for (size_t pruned = 0; pruned < pages_max && !stack.empty(); ++pruned) {
    const auto [link, is_value] = stack.back();
    stack.pop_back();
    if (is_value) {
      pruned += link.size / kPrunedValueBytes;
      pages.Free(link.number, link.size);
    } else if (const std::optional<std::string_view> node = pages.TryRead(link)) {
      for (const NodeEntry& entry : ParseEntries(EntriesOf(*node))) {
        if (entry.is_link) stack.push_back({entry.link(), LevelOf(*node) == 0});
      }
      pages.Free(link.number, node->size());
    } else {
      has_missed = true;
    }
  }
  if (has_missed) throw PageMissing();
  detached->clear();
  for (const auto& [link, is_value] : stack)
    AppendLink(is_value ? kDetachedValue : kDetachedNode, link, detached);
}

}  // namespace kindred
