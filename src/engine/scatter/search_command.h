// A client's FT command, with its own copy of the arguments. A plain value.
#ifndef KINDRED_SCATTER_SEARCH_COMMAND_H_
#define KINDRED_SCATTER_SEARCH_COMMAND_H_

#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "indexing/indexes.h"
#include "request/request.h"

namespace kindred {

struct SearchCommand {
  static SearchCommand Of(const Request& request);
  std::vector<std::string_view> Views() const { return {args.begin(), args.end()}; }
  const std::string& index_name() const { return args[row->name == "ft.cursor" ? 2 : 1]; }
  // An error unless its user may read, or else write, all keys that the index covers.
  absl::Status CheckAccess(const Indexes& indexes, const search::IndexDefinition& index,
                           bool writes) const;

  const CommandRow* row = nullptr;
  std::vector<std::string> args;
  uint8_t db = 0;
  int protocol = 2;
  std::string user;  // see Request
  size_t reply_bytes_max = kNoReplyLimit;
  uint64_t connection = 0;
};

}  // namespace kindred

#endif  // KINDRED_SCATTER_SEARCH_COMMAND_H_
