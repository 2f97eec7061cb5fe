#include "scatter/catalog_change.h"

#include <algorithm>
#include <utility>

namespace kindred {

namespace {

// Above the watermark, which would drop it, and above all ids in use.
uint64_t NewIndexId(const SearchDeps& deps, const Catalogs& catalogs, uint8_t db, uint64_t now_ms) {
  uint64_t id = std::max(deps.clock.Name(now_ms), deps.flushes.flushed(db) + 1);
  for (const DbIndex& each : catalogs.All()) id = std::max(id, each.definition->id + 1);
  return id;
}

// The first argument names the index, before the command or after it.
absl::Status ApplyToCatalog(const SearchDeps& deps, const SearchCommand& command, uint64_t new_id,
                            search::Catalog* catalog) {
  const auto check = [&] {
    const auto index = catalog->Find(command.args[1]);
    return index.ok() ? command.CheckAccess(deps.indexes, **index, /*writes=*/false)
                      : absl::OkStatus();
  };
  absl::Status status = check();
  if (status.ok()) status = catalog->Apply(command.Views(), new_id);
  return status.ok() ? check() : status;
}

}  // namespace

RosterChange ChangeOfCatalog(const SearchDeps& deps, SearchCommand command, const Turn& turn) {
  RosterChange change;
  change.protocol = command.protocol;
  change.deadline_ms = turn.DeadlineMs(turn.timeout_ms);
  change.edit = [&deps, command = std::move(command), now_ms = turn.now_ms](
                    RosterSections* sections, ReplyWriter& reply) {
    Catalogs catalogs = deps.indexes.Decode(sections->indexes);
    const uint64_t id = NewIndexId(deps, catalogs, command.db, now_ms);
    absl::Status status = ApplyToCatalog(deps, command, id, &catalogs[command.db]);
    std::string text = catalogs.Encode();
    const size_t bytes = sections->users.size() + sections->functions.size() + text.size();
    if (text.size() > sections->indexes.size() && bytes >= kRosterBytesMax)
      status.Update(
          absl::OutOfRangeError("ERR the users, functions and indexes are too large together"));
    if (!status.ok()) {
      reply.Error(std::string(status.message()));
      return false;
    }
    sections->indexes = std::move(text);
    reply.Simple("OK");
    return true;
  };
  return change;
}

}  // namespace kindred
