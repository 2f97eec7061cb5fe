#include "loop/waits.h"

namespace kindred {

Waits::Waits(JobIds& ids) : ids_(ids) {}

void Waits::UntilDurable(uint64_t sequence, Then then, const Turn& turn) {
  turn.out->syncs.push_back({Add(std::move(then)), sequence});
}

void Waits::UntilComputed(std::function<void()> task, Then then, const Turn& turn) {
  turn.out->tasks.push_back({Add(std::move(then)), std::move(task)});
}

void Waits::UntilScanned(Outbox::Scan scan, ThenWithPage then, const Turn& turn) {
  scan.ticket = ++last_ticket_;
  by_ticket_.emplace(scan.ticket, std::move(then));
  turn.out->scans.push_back(std::move(scan));
}

void Waits::OnEnded(uint64_t id, const Turn& turn) {
  if (const auto found = by_id_.extract(id)) found.mapped()(turn);
}

void Waits::OnScanned(uint64_t ticket, Page&& page, const Turn& turn) {
  if (const auto found = by_ticket_.extract(ticket)) found.mapped()(std::move(page), turn);
}

uint64_t Waits::Add(Then then) { return by_id_.emplace(ids_.Next(), std::move(then)).first->first; }

NextTick::NextTick(Waits& waits, Waits::Then then) : waits_(waits), then_(std::move(then)) {}

}  // namespace kindred
