// The commands behind Search::Parse. `in` is at the command's name. Each may fail the command.
#ifndef KINDRED_RESULTS_SEARCH_KINDS_H_
#define KINDRED_RESULTS_SEARCH_KINDS_H_

#include <memory>

#include "results/round.h"
#include "schema/argument_reader.h"
#include "schema/catalog.h"

namespace kindred::search {

class Search;

std::unique_ptr<Search> ParseDocumentSearch(Catalog::Definition index, ArgumentReader in,
                                            Round round);
std::unique_ptr<Search> ParseAggregation(Catalog::Definition index, ArgumentReader in, Round round);
std::unique_ptr<Search> ParseHybridSearch(Catalog::Definition index, ArgumentReader in,
                                          Round round);
std::unique_ptr<Search> ParseCursorRead(ArgumentReader in);
std::unique_ptr<Search> ParseTagValues(Catalog::Definition index, ArgumentReader in);
std::unique_ptr<Search> ParseIndexInfo(Catalog::Definition index, ArgumentReader in);

}  // namespace kindred::search

#endif  // KINDRED_RESULTS_SEARCH_KINDS_H_
