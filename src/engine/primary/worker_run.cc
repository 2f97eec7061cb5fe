#include "primary/worker_run.h"

#include <mutex>
#include <utility>

#include "replica/stored_entries.h"
#include "request/locate.h"
#include "request/shared_drafts.h"
#include "store/keys.h"

namespace kindred {
namespace {

// As the RecordLoader does. If that fails, the primary misses the record and has it loaded.
void BringIntoCache(Stripe& stripe, const std::string& record_key) {
  std::unique_lock lock(stripe.mutex());
  if (stripe.Borrow(record_key) != nullptr) return;
  const uint64_t ticket = stripe.loads().Begin(record_key);
  lock.unlock();
  std::string bytes;
  const Found found = stripe.store().Load(Column::kRecords, record_key, &bytes);
  lock.lock();
  if (stripe.loads().End(record_key, ticket) && found != Found::kNotInMemory)
    stripe.OnLoaded(record_key, found, bytes);
}

// The loop would take too long to compare thousands of pages.
void PrepareEdit(const Record& page, const std::string* bytes, LongRun* run) {
  if (page.versions.size() != 1) return;
  Draft draft(page, run->call.now_ms);
  TakePage(bytes, draft);
  run->edits[bytes] = {page.versions.front().dot, draft.TakeChange()};
}

void TakeResult(SharedDrafts& drafts, Stripe& stripe, LongRun* run) {
  drafts.ForChangedPages([&](std::string_view name, uint8_t db, const std::string* bytes) {
    std::string record_key;
    if (LocateKey(run->view->topology(), name, db, &record_key) != run->commands->vnode) return;
    run->cached.Add(stripe.awaited(), record_key);
    BringIntoCache(stripe, record_key);
    if (bytes != nullptr) PrepareEdit(LoadPage(stripe, record_key), bytes, run);
  });
  for (size_t i = 0; i < run->commands->keys.size(); ++i) {
    run->pages.push_back(drafts[i].pages());
    run->changes.push_back(drafts[i].TakeChange());
  }
}

}  // namespace

Record LoadPage(Stripe& stripe, const std::string& record_key) {
  {
    std::lock_guard lock(stripe.mutex());
    if (const CachedRecord* entry = stripe.Borrow(record_key)) return entry->record;
  }
  std::string bytes;
  if (stripe.store().Load(Column::kRecords, record_key, &bytes) != Found::kFound) return {};
  return DecodeStoredRecord(bytes).value_or(Record());
}

void RunOnWorker(const NodePages::Deps& deps, Stripe& stripe, LongRun* run) {
  SharedDrafts drafts(deps.settings.rules, run->call.now_ms);
  for (const LongRun::Input& input : run->inputs) drafts.Add(input.record_key, input.record);
  Record page;
  const auto find = [&](const std::string& record_key, uint32_t) -> NodePages::Lookup {
    const RecordKeyFields key = *SplitRecordKey(record_key);
    if (const auto place = drafts.Find(key.key, key.db)) return {&drafts[*place].record(), true};
    page = LoadPage(stripe, record_key);
    return {&page};
  };
  NodePages pages(deps, run->view->topology(), run->now_ms, run->choices, find);
  Call call = run->call;
  call.topology = &run->view->topology();
  call.lookups = &run->lookups;
  call.events = &run->events;  // somebody may subscribe before it ends
  call.pages = &pages;
  drafts.Run(*run->commands, call, {.is_replica_away = call.is_replica_away}, &run->reply);
  run->missed = std::move(pages.missed_keys());
  if (run->missed.empty()) TakeResult(drafts, stripe, run);
  run->is_done = true;
}

}  // namespace kindred
