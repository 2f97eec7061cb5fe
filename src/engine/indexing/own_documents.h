// Reads documents as this replica shows them: never a primary's own copy that is only logged. They
// get no place in the record cache. Expiry is left to the query.
//
// A value on the stack of one worker. It reads from the disk, and locks a stripe for one record at
// a time.
#ifndef KINDRED_INDEXING_OWN_DOCUMENTS_H_
#define KINDRED_INDEXING_OWN_DOCUMENTS_H_

#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "indexing/catalogs.h"
#include "schema/document.h"
#include "state/node_pages.h"
#include "state/stripes.h"

namespace kindred {

// Of a reply to _document (request/document_command.h). Nothing: it is nil, or an error.
std::optional<search::Document> DocumentOfReply(std::string_view reply);

class OwnDocuments {
 public:
  struct Read {
    std::optional<search::Document> document;
    size_t bytes = 0;
    bool is_whole = true;       // if not, this replica lacks a page, and `document` means nothing
    bool is_in_flight = false;  // another version is logged, and will show without a further mark
  };

  // All of them outlive it. Of a large hash it reads only the fields that `catalogs` name.
  OwnDocuments(Stripes& stripes, const NodePages::Deps& deps, const Catalogs& catalogs,
               const Topology& topology, uint64_t time_ms)
      : stripes_(stripes),
        deps_(deps),
        catalogs_(catalogs),
        topology_(topology),
        time_ms_(time_ms) {}

  // `scanned`: null, or its entry in the store, read since the last mark was cleared.
  Read Of(std::string_view key, uint8_t db, const Entry* scanned = nullptr);

 private:
  std::optional<Record> Shown(Stripe& stripe, const Entry* scanned, bool* is_in_flight);
  void Extract(Stripe& stripe, const Record& record, std::string_view key, uint8_t db, Read* read);
  void AddIndexedFields(std::string_view key, uint8_t db);

  Stripes& stripes_;
  const NodePages::Deps& deps_;
  const Catalogs& catalogs_;
  const Topology& topology_;
  const uint64_t time_ms_;
  // Of the key at hand. They keep their memory.
  std::string record_key_;
  std::vector<std::string_view> args_;
  std::string reply_;
};

}  // namespace kindred

#endif  // KINDRED_INDEXING_OWN_DOCUMENTS_H_
