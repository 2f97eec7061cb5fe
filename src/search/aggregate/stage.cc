#include "aggregate/stage.h"

#include <utility>

#include "schema/argument_reader.h"
#include "schema/search_limits.h"

namespace kindred::search {

std::unique_ptr<Collector> Stage::NewCollector(size_t width) const {
  if (grouping) return std::make_unique<RowGroups>(*grouping, width);
  return std::make_unique<TopRows>(ordering, width);
}

bool Stage::Apply(Row& row, Deadline& deadline) const {
  size_t bytes = 0;
  for (const Step& step : steps) {
    Cell result = step.expression.Evaluate(row, deadline);
    if (step.output) {
      bytes += result.Bytes();
      CheckLimit(bytes, kResultBytesMax, "bytes of results");
      row[*step.output] = std::move(result);
    } else if (!result.IsTrue()) {
      return false;
    }
  }
  return true;
}

void Stage::Feed(Row& row, Collector& collector, Deadline& deadline) const {
  if (Apply(row, deadline)) collector.Add(row, deadline);
}

}  // namespace kindred::search
