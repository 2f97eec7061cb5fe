// FT.CREATE, FT.ALTER, FT.DROPINDEX and the commands on aliases, as changes of the roster
// (cluster/roster_changes.h). A user needs read access to the keys of each index that the command
// changes, or whose alias it does.
#ifndef KINDRED_SCATTER_CATALOG_CHANGE_H_
#define KINDRED_SCATTER_CATALOG_CHANGE_H_

#include "request/request.h"
#include "scatter/search_command.h"
#include "scatter/search_deps.h"

namespace kindred {

// `deps` outlives the change.
RosterChange ChangeOfCatalog(const SearchDeps& deps, SearchCommand command, const Turn& turn);

}  // namespace kindred

#endif  // KINDRED_SCATTER_CATALOG_CHANGE_H_
