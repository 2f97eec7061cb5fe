// FT.INFO. Libraries read its parts by position, so they are in Redis's order.
//
//   answer := documents:varint failures:varint vector_bytes:varint millionths_built:varint
//             is_in_memory:u8 failure_time:varint failed_key:bytes error:bytes
#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/bytes.h"
#include "index/evaluator.h"
#include "results/search.h"
#include "results/search_kinds.h"
#include "schema/document_filter.h"

namespace kindred::search {

namespace {

constexpr uint64_t kMillion = 1'000'000;

// A map whose size is known only at its end.
class InfoMap {
 public:
  explicit InfoMap(ReplyWriter& reply) : reply_(reply), values_(&bytes_, reply.protocol()) {}

  ReplyWriter& operator[](std::string_view name) {
    ++pairs_;
    values_.Simple(name);
    return values_;
  }

  void Texts(std::string_view name, std::span<const std::string> texts) {
    (*this)[name].Array(texts.size());
    for (const std::string& text : texts) values_.Bulk(text);
  }

  void Finish() {
    reply_.Map(pairs_);
    reply_.Raw(bytes_);
  }

  // RESP2 has the flags behind the pairs.
  void Finish(std::span<const std::string> flags) {
    if (reply_.protocol() == 3) {
      Texts("flags", flags);
      return Finish();
    }
    reply_.Array(2 * pairs_ + flags.size());
    reply_.Raw(bytes_);
    for (const std::string& flag : flags) reply_.Simple(flag);
  }

 private:
  ReplyWriter& reply_;
  std::string bytes_;
  ReplyWriter values_;
  size_t pairs_ = 0;
};

void DescribeField(const Field& field, ReplyWriter& reply) {
  InfoMap map(reply);
  map["identifier"].Bulk(field.identifier);
  map["attribute"].Bulk(field.name);
  map["type"].Simple(NameOf(field.type));
  if (field.type == FieldType::kText) map["WEIGHT"].Double(field.weight);
  if (field.type == FieldType::kTag)
    map["SEPARATOR"].Bulk(std::string(field.separator == 0 ? 0 : 1, field.separator));
  if (field.type == FieldType::kVector) {
    map["algorithm"].Simple(field.vector.is_hnsw ? "HNSW" : "FLAT");
    map["data_type"].Simple(NameOf(field.vector.type));
    map["dim"].Integer(field.vector.dimensions);
    map["distance_metric"].Simple(NameOf(field.vector.metric));
  }
  if (field.vector.is_hnsw) {
    map["M"].Integer(field.vector.m);
    map["ef_construction"].Integer(field.vector.ef_construction);
    map["ef_runtime"].Integer(field.vector.ef_runtime);
  }
  const std::pair<std::string_view, bool> options[] = {{"CASESENSITIVE", field.is_case_sensitive},
                                                       {"SORTABLE", field.is_sortable},
                                                       {"UNF", field.is_unnormalized},
                                                       {"NOSTEM", field.no_stem},
                                                       {"NOINDEX", field.no_index},
                                                       {"WITHSUFFIXTRIE", field.has_suffix_trie},
                                                       {"INDEXEMPTY", field.indexes_empty},
                                                       {"INDEXMISSING", field.indexes_missing}};
  std::vector<std::string> flags;
  for (const auto& [name, is_set] : options) {
    if (is_set) flags.emplace_back(name);
  }
  map.Finish(flags);
}

void DescribeIndex(const IndexDefinition& index, InfoMap& info) {
  info["index_name"].Simple(index.name);
  info["index_options"].Array(0);
  InfoMap definition(info["index_definition"]);
  definition["key_type"].Simple(NameOf(index.type));
  definition.Texts("prefixes", index.prefixes);
  if (index.filter != nullptr) definition["filter"].Bulk(index.filter->text());
  if (index.language != "english") definition["default_language"].Simple(index.language);
  definition["default_score"].Double(index.score);
  definition["indexes_all"].Simple("false");
  definition.Finish();
  ReplyWriter& attributes = info["attributes"];
  attributes.Array(index.fields.size());
  for (const Field& field : index.fields) DescribeField(field, attributes);
}

class IndexInfo final : public Search {
 public:
  explicit IndexInfo(Catalog::Definition index) : index_(std::move(index)) {}

  uint64_t timeout_ms() const override { return kTimeoutMsMax; }

 private:
  struct LastFailure {
    void Offer(uint64_t its_time, std::string_view its_key, std::string_view its_error) {
      if (its_error.empty() || its_time < time) return;
      *this = {its_time, std::string(its_key), std::string(its_error)};
    }

    uint64_t time = 0;
    std::string key, error;
  };

  bool HasVectorsInMemory(VectorCache& vectors) const {
    for (size_t i = 0; i < index_->fields.size(); ++i) {
      if (index_->fields[i].type == FieldType::kVector && !vectors.SetOf(*index_, i)->is_complete())
        return false;
    }
    return true;
  }

  void WriteAnswer(const IndexView& view, ByteWriter& out) const override {
    const Query none;
    Evaluator evaluator(*index_, none, view);
    uint64_t failures = 0;
    LastFailure last;
    evaluator.ForEachFailure([&] {
      ++failures;
      last.Offer(evaluator.row().lifetime().time, evaluator.key(), evaluator.row().error());
    });
    out.Varint(evaluator.CountDocuments());
    out.Varint(failures);
    out.Varint(view.vectors.BytesOf(index_->data_id()));
    out.Varint(static_cast<uint64_t>(view.fraction_built * kMillion));
    out.U8(HasVectorsInMemory(view.vectors));
    out.Varint(last.time);
    out.Bytes(last.key);
    out.Bytes(last.error);
  }

  void ReadAnswer(ByteReader& in) override {
    documents_ += in.Varint();
    failures_ += in.Varint();
    vector_bytes_ = std::max(vector_bytes_, in.Varint());
    millionths_built_ = std::min(millionths_built_, in.Varint());
    is_in_memory_ &= in.U8() != 0;
    const uint64_t time = in.Varint();
    const std::string_view key = in.Bytes();
    last_.Offer(time, key, in.Bytes());
  }

  void WriteReply(Context&, ReplyWriter& reply) override {
    InfoMap info(reply);
    DescribeIndex(*index_, info);
    info["num_docs"].Integer(documents_);
    info["vector_index_sz_mb"].Double(vector_bytes_ / 0x1p20);
    info["vectors_in_memory"].Integer(is_in_memory_);
    info["hash_indexing_failures"].Integer(failures_);
    info["indexing"].Integer(millionths_built_ < kMillion);
    info["percent_indexed"].Double(static_cast<double>(millionths_built_) / kMillion);
    if (const auto& words = index_->stop_words) info.Texts("stopwords_list", *words);
    InfoMap errors(info["Index Errors"]);
    errors["indexing failures"].Integer(failures_);
    errors["last indexing error"].Bulk(last_.error.empty() ? "N/A" : last_.error);
    errors["last indexing error key"].Bulk(last_.error.empty() ? "N/A" : last_.key);
    errors.Finish();
    info["index_format"].Integer(2);
    info.Finish();
  }

  const Catalog::Definition index_;
  uint64_t documents_ = 0, failures_ = 0, vector_bytes_ = 0, millionths_built_ = kMillion;
  bool is_in_memory_ = true;
  LastFailure last_;
};

}  // namespace

std::unique_ptr<Search> ParseIndexInfo(Catalog::Definition index, ArgumentReader in) {
  ArgumentReader(in.rest().subspan(2)).ExpectEnd();
  return std::make_unique<IndexInfo>(std::move(index));
}

}  // namespace kindred::search
