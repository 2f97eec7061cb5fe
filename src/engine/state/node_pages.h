// The pages that one run of commands reads at this node, and those that it misses. The caller says
// where records are looked up.
//
// A value on the stack of one thread.
#ifndef KINDRED_STATE_NODE_PAGES_H_
#define KINDRED_STATE_NODE_PAGES_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>
#include <utility>
#include <vector>

#include "request/run_choices.h"
#include "request/settings.h"
#include "state/dot_clock.h"
#include "state/flush_watermarks.h"
#include "topology/topology.h"
#include "value/change.h"

namespace kindred {

class NodePages final : public PageSource {
 public:
  // All of them outlive it.
  struct Deps {
    const Settings& settings;
    DotClock& clock;
    const FlushWatermarks& flushes;
  };
  struct Lookup {
    const Record* record = nullptr;  // good until the next look-up; null: it is not at hand
    bool is_final = false;           // to miss it once more would bring no other
  };
  using Finder = std::function<Lookup(const std::string& record_key, uint32_t vnode)>;

  // `topology` and `choices` outlive it.
  NodePages(const Deps& deps, const Topology& topology, uint64_t now_ms, RunChoices& choices,
            Finder finder)
      : deps_(deps),
        topology_(topology),
        now_ms_(now_ms),
        choices_(choices),
        finder_(std::move(finder)),
        random_(choices.seed) {}

  Found Read(const PageName& name, uint8_t db, uint64_t hash, SharedBytes* bytes) override;
  size_t missed() const override { return missed_.size() + refusals_; }
  bool Spend(uint64_t fuel) override;
  Dot NameTree() override;
  size_t page_bytes() const override { return deps_.settings.page_bytes; }
  Random& random() override { return random_; }

  // For a run on an event loop.
  void set_fuel_max(uint64_t fuel) { fuel_max_ = fuel; }
  // It has wanted more fuel than that.
  bool is_long() const { return refusals_ > 0; }

  std::vector<std::string>& missed_keys() { return missed_; }  // record keys
  // A final record was not the page that its parent names.
  bool has_met_wrong() const { return has_met_wrong_; }

 private:
  const Deps deps_;
  const Topology& topology_;
  const uint64_t now_ms_;
  RunChoices& choices_;
  const Finder finder_;
  Random random_;
  size_t named_ = 0;
  uint64_t fuel_ = 0, fuel_max_ = UINT64_MAX;
  size_t refusals_ = 0;
  std::vector<std::string> missed_;
  bool has_met_wrong_ = false;
};

// Null: the page is deleted.
Change WholePageChange(const std::string* bytes);
// Gives a page's draft what the commands have made of the page; null: it is deleted.
void TakePage(const std::string* bytes, Draft& draft);

}  // namespace kindred

#endif  // KINDRED_STATE_NODE_PAGES_H_
