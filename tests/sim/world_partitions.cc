// The World's links as they begin and end, and its cuts: of single links, and of whole sites.
#include <iterator>
#include <string>
#include <utility>

#include "tests/sim/world.h"

namespace kindred {
namespace {

constexpr uint64_t kLinkSilenceUs = 5'000'000;  // then a server ends a link
constexpr uint64_t kDialAgainUs = 500'000;
constexpr uint64_t kSiteFaultUs = 500'000;  // the longest one, and the longest time between two

}  // namespace

void World::BringUp(size_t from, size_t to) {
  Link& link = LinkOf(from, to);
  if (link.up || !nodes_[from]->up() || !nodes_[to]->up()) return;
  if (link.fault.refuses || link.fault.drops || LinkOf(to, from).fault.drops) return;
  if (link.fault.silences_link()) return;
  NoticeBroken(from, to);
  if (options_.marks && !Vet(from, to))
    return After(kDialAgainUs / 2, [this, from, to] { BringUp(from, to); });
  if (options_.versions) {
    nodes_[from]->shared().cluster().OnPeerVersion(ids_[to], kMessageVersion);
    nodes_[to]->shared().cluster().OnPeerVersion(ids_[from], kMessageVersion);
  }
  ++link.number;
  link.up = true;
  link.last_request_us.fill(now_us_);
  link.last_answer_us.fill(now_us_);
  nodes_[from]->OnLinkUp(to, NowMs(from));
}

// As the handshake does.
bool World::Vet(size_t from, size_t to) {
  RollbackGuard &dialer = nodes_[from]->shared().guard(), &accepter = nodes_[to]->shared().guard();
  std::string refusal = accepter.Admit(ids_[from], dialer.Tell(ids_[to]));
  refusal += dialer.Admit(ids_[to], accepter.Tell(ids_[from]));
  if (refused_link_.empty()) refused_link_ = refusal;
  return refusal.empty();
}

void World::EndRefusedLinks(size_t index) {
  const RollbackGuard& guard = nodes_[index]->shared().guard();
  for (size_t other = 0; guard.refusals() > 0 && other < nodes_.size(); ++other) {
    if (other == index || !guard.Refuses(ids_[other])) continue;
    BreakLink(index, other, 0);
    BreakLink(other, index, 0);
  }
}

void World::BreakLink(size_t from, size_t to, uint64_t noticed_within_us) {
  Link& link = LinkOf(from, to);
  if (!link.up) return;
  link.up = link.noticed = false;
  ++link.number;
  const auto notice = [this, from, to, number = link.number] {
    if (LinkOf(from, to).number == number) NoticeBroken(from, to);
  };
  noticed_within_us > 0 ? After(random_.Below(noticed_within_us), notice) : notice();
  After(20'000 + random_.Below(30'000), [this, from, to] { BringUp(from, to); });
}

void World::NoticeBroken(size_t from, size_t to) {
  if (std::exchange(LinkOf(from, to).noticed, true) || !nodes_[from]->up()) return;
  nodes_[from]->OnLinkDown(to, NowMs(from));
}

// TCP loses nothing on a connection that goes on, so links that have dropped messages end.
void World::SetLinkFault(size_t from, size_t to, LinkFault fault) {
  Trace("link fault " + std::to_string(from) + " " + std::to_string(to));
  const auto break_both = [this, from, to] {
    BreakLink(from, to, 0);
    BreakLink(to, from, 0);
  };
  const LinkFault before = std::exchange(LinkOf(from, to).fault, fault);
  if (before.drops) break_both();
  if (fault.refuses || before.silences_link()) BreakLink(from, to, 0);
  After(kLinkSilenceUs, [this, from, to, break_both] {
    if (LinkOf(from, to).fault.drops) break_both();
    if (LinkOf(from, to).fault.silences_link()) BreakLink(from, to, 0);
  });
  After(random_.Below(kDialAgainUs), [this, from, to] {
    BringUp(from, to);
    BringUp(to, from);
  });
}

void World::Cut(size_t from, size_t to, uint64_t for_us) {
  const size_t way = from * nodes_.size() + to;
  cut_[way] = true;
  After(for_us, [this, way] { cut_[way] = false; });
}

void World::DrawLayout() {
  constexpr SiteLayout kLayouts[] = {{2, 6, 6}, {2, 6, 6}, {2, 8, 6}, {2, 5, 5},
                                     {2, 4, 3}, {3, 4, 3}, {3, 6, 3}};
  layout_ = options_.layout;
  if (layout_.count > 1) return;
  layout_ = kLayouts[sites_.Below(std::size(kLayouts))];
  layout_.round_trip_us = sites_.Below(3) * 6000;
  layout_.has_primary_zone = sites_.Chance(0.5);
}

void World::SetSiteFault(size_t site, LinkFault fault) {
  for (size_t from = 0; from < size(); ++from) {
    for (size_t to = 0; to < size(); ++to) {
      if ((SiteOf(from) == site) != (SiteOf(to) == site)) SetLinkFault(from, to, fault);
    }
  }
}

void World::DrawSiteFault() {
  const uint64_t for_us = sites_.Below(kSiteFaultUs);
  After(sites_.Below(kSiteFaultUs) + kMetUs, [this, for_us] {
    if (healed_) return;
    const size_t site = sites_.Below(layout_.count);
    const bool dies = sites_.Chance(0.3) && !options_.no_crashes;
    Trace((dies ? "lost site " : "cut site ") + std::to_string(site));
    for (size_t node = site; node < size(); node += layout_.count) {
      if (dies) CrashNode(node);
      if (dies) After(for_us, [this, node] { StartNode(node); });
      for (size_t other = 0; other < size(); ++other) {
        if (SiteOf(other) == site) continue;
        Cut(node, other, for_us);
        Cut(other, node, for_us);
      }
    }
    After(for_us, [this] { DrawSiteFault(); });
  });
}

}  // namespace kindred
