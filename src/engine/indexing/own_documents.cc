#include "indexing/own_documents.h"

#include <algorithm>
#include <mutex>

#include "causal/collection_head.h"
#include "command/run_command.h"
#include "merging/merge_siblings.h"
#include "primary/worker_run.h"
#include "replica/stored_entries.h"
#include "request/document_command.h"
#include "request/locate.h"
#include "schema/document_filter.h"
#include "store/header.h"

namespace kindred {

std::optional<search::Document> DocumentOfReply(std::string_view reply) {
  const size_t begin = reply.find('\n') + 1;
  if (!reply.starts_with('$') || reply.size() < begin + 2) return {};
  ByteReader in(reply.substr(begin, reply.size() - begin - 2));
  search::Document document;
  const bool is_json = in.U8() == static_cast<uint8_t>(Kind::kJson);
  document.type = is_json ? search::DocumentType::kJson : search::DocumentType::kHash;
  document.time = UINT64_MAX;  // whoever has read it has applied the flushes
  document.expires_ms = in.Varint();
  if (is_json) {
    document.json = in.Raw(in.remaining());
  } else {
    constexpr size_t kUsualFields = 8;
    document.fields.reserve(kUsualFields);
    document.has_other_fields = in.U8() != 0;
  }
  while (in.remaining() > 0)
    document.fields.push_back({std::string(in.Bytes()), std::string(in.Bytes()), in.Varint()});
  if (!in.ok()) return {};
  return document;
}

OwnDocuments::Read OwnDocuments::Of(std::string_view key, uint8_t db, const Entry* scanned) {
  Stripe& stripe = stripes_.OfVnode(LocateKey(topology_, key, db, &record_key_));
  Read read;
  std::optional<Record> record = Shown(stripe, scanned, &read.is_in_flight);
  read.is_whole = record.has_value();
  if (!read.is_whole) return read;
  if (const uint64_t flushed = deps_.flushes.flushed(db))
    record = DropUpTo(*std::move(record), flushed);
  if (Newest(*record) != nullptr) Extract(stripe, *record, key, db, &read);
  return read;
}

// A record that is not in the cache is durable, and has no write in flight.
std::optional<Record> OwnDocuments::Shown(Stripe& stripe, const Entry* scanned,
                                          bool* is_in_flight) {
  std::unique_lock lock(stripe.mutex());
  if (const CachedRecord* entry = stripe.Borrow(record_key_)) {
    *is_in_flight = entry->logged != nullptr;
    return *is_in_flight && Sabotaged(deps_.settings.rules.index_shown) ? *entry->logged
                                                                        : entry->record;
  }
  if (scanned != nullptr && scanned->key == record_key_ && !stripe.stale().Has(record_key_)) {
    if (!HasHeader(scanned->value)) {
      lock.unlock();
      return DecodeStoredRecord(scanned->value);
    }
    const auto is_string = [](const Version& version) { return version.kind == Kind::kString; };
    if (std::ranges::all_of(HeaderOfEntry(*scanned).outline().versions, is_string)) return Record();
  }
  const uint64_t ticket = stripe.loads().Begin(record_key_);
  lock.unlock();
  std::string bytes;
  stripe.store().Load(Column::kRecords, record_key_, &bytes);
  std::optional<Record> record = DecodeStoredRecord(bytes);
  lock.lock();
  if (!stripe.loads().End(record_key_, ticket)) return {};
  return record;
}

void OwnDocuments::Extract(Stripe& stripe, const Record& record, std::string_view key, uint8_t db,
                           Read* read) {
  Record page;
  RunChoices choices;
  NodePages pages(deps_, topology_, 0, choices, [&](const std::string& page_key, uint32_t) {
    page = LoadPage(stripe, page_key);
    return NodePages::Lookup{&page};
  });
  Call call;
  call.now_ms = NeedsMerge(record) ? time_ms_ : 0;  // an expired sibling must not be merged
  call.db = db;
  call.topology = &topology_;
  call.pages = &pages;
  Draft draft(record, call.now_ms);
  MergeSiblings({key, db, &draft}, call);

  const Version& newest = *Newest(record);
  const uint64_t tree_time = CollectionHead::Of(newest).tree.time;
  args_ = {DocumentRow().name, key};
  if (tree_time != 0) AddIndexedFields(key, db);
  reply_.clear();
  ReplyWriter writer(&reply_, 2);
  RunOnKey(DocumentRow(), args_, draft, call, /*buries=*/false, writer);

  read->is_whole = pages.missed() == 0 || Sabotaged(deps_.settings.rules.await_pages);
  read->bytes = reply_.size();
  read->document = DocumentOfReply(reply_);
  // A flush ends a collection whose tree is older than it (HasFlushedTree).
  if (read->document.has_value())
    read->document->time = tree_time != 0 ? tree_time : newest.dot.time;
}

void OwnDocuments::AddIndexedFields(std::string_view key, uint8_t db) {
  for (const auto& index : catalogs_[db].indexes()) {
    if (!index->Covers(key)) continue;
    for (const search::Field& field : index->fields) args_.push_back(field.identifier);
    if (index->filter == nullptr) continue;
    for (const auto& property : index->filter->properties()) args_.push_back(property.identifier);
  }
  std::sort(args_.begin() + 2, args_.end());
  args_.erase(std::unique(args_.begin() + 2, args_.end()), args_.end());
}

}  // namespace kindred
