#include "coordinator/record_fetch.h"

#include <iterator>
#include <memory>
#include <numeric>
#include <utility>

#include "request/settings.h"
#include "routing/key_reader.h"
#include "routing/part_sender.h"
#include "routing/router.h"

namespace kindred {

void FetchRecords(const RecordFetch::Deps& deps, const Job& whole, RecordFetch fetch,
                  std::function<void(FetchedRecords&&, const Turn&)> then, const Turn& turn) {
  const size_t count = fetch.record_keys.size();
  const auto all = std::make_shared<Commands>();
  std::ranges::move(fetch.record_keys, std::back_inserter(all->keys));
  PartSender::Plan plan{.all = all,
                        .keys = std::vector<size_t>(count),
                        .when_durable = fetch.when_durable,
                        .reader = fetch.in_site ? &deps.reader : nullptr,
                        .each = fetch.each,
                        .bytes_max = fetch.bytes_max};
  std::iota(plan.keys.begin(), plan.keys.end(), 0);
  auto hear = [count, then = std::move(then)](Votes&& votes, const Turn& later) {
    std::vector<Record> records(count);
    for (auto& [key, record] : votes.records) records[key] = std::move(record);
    then({std::move(records), votes.after, votes.bytes, std::move(votes.failure),
          std::move(votes.failed_keys)},
         later);
  };
  std::make_shared<PartSender>(deps.router, deps.settings.rules, whole, std::move(plan),
                               std::move(hear))
      ->Start(turn);
}

}  // namespace kindred
