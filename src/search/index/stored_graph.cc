#include "index/stored_graph.h"

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/bytes.h"
#include "base/hash.h"
#include "index/index_keys.h"
#include "vectors/vector_set.h"

namespace kindred::search {

namespace {

struct GraphHead {
  static GraphHead Load(std::string_view graph, IndexReader& reader) {
    std::string bytes;
    if (!reader.Get(graph, &bytes)) return {};
    ByteReader in(bytes);
    return {in.U8() != 0, in.U32()};
  }

  // Also the end of the key of the next part.
  std::string Encode() const {
    std::string bytes;
    ByteWriter out(&bytes);
    out.U8(copy);
    out.U32(parts);
    return bytes;
  }

  bool copy = false;
  uint32_t parts = 0;
};

std::optional<size_t> FieldToSave(const IndexDefinition& index, VectorCache& vectors) {
  for (size_t field = 0; field < index.fields.size(); ++field) {
    if (index.fields[field].vector.is_hnsw && vectors.SetOf(index, field)->NeedsSaving())
      return field;
  }
  return std::nullopt;
}

void DeletePartsBehind(const std::string& graph, GraphHead head, IndexReader& reader,
                       IndexBatch& batch) {
  std::vector<std::string> keys;
  reader.Scan(graph + head.Encode(), graph + GraphHead{head.copy, UINT32_MAX}.Encode(),
              [&](std::string_view key, std::string_view) {
                keys.emplace_back(key);
                return true;
              });
  for (const std::string& key : keys) batch.Delete(key);
}

}  // namespace

bool HasGraphToSave(const IndexDefinition& index, VectorCache& vectors) {
  return FieldToSave(index, vectors).has_value();
}

void SaveGraphPart(const IndexDefinition& index, IndexReader& reader, IndexBatch& batch,
                   VectorCache& vectors) {
  const std::optional<size_t> field = FieldToSave(index, vectors);
  if (!field) return;
  const std::shared_ptr<VectorSet> set = vectors.SetOf(index, *field);
  const std::string graph(IndexKeys(index.data_id()).Graph(*field));
  GraphHead head = {!GraphHead::Load(graph, reader).copy, set->next_part()};
  const std::string part = set->SavePart();
  std::string hash;
  ByteWriter(&hash).U64(Hash64(part));
  batch.Put(graph + head.Encode(), hash + part);
  if (set->next_part() > 0) return;
  ++head.parts;
  batch.Put(graph, head.Encode());
  DeletePartsBehind(graph, head, reader, batch);  // of a saving that was interrupted
  DeletePartsBehind(graph, {!head.copy, 0}, reader, batch);
}

bool RestoreGraphPart(const IndexDefinition& index, size_t field, IndexReader& reader,
                      VectorSet& set) {
  IndexKeys keys(index.data_id());
  const std::string graph(keys.Graph(field));
  const GraphHead head =
      index.fields[field].vector.is_hnsw ? GraphHead::Load(graph, reader) : GraphHead();
  if (head.parts == 0) {
    set.FinishRestoring(/*is_whole=*/true);
    return false;
  }
  const auto read = [&](std::string_view key) {
    std::string stored;
    if (!reader.Get(keys.Vector(field, key), &stored)) return std::string();
    ByteReader entry(stored);
    Lifetime::Read(entry);
    return std::string(entry.Raw(entry.remaining()));
  };
  std::string bytes;
  const bool exists = reader.Get(graph + GraphHead{head.copy, set.next_part()}.Encode(), &bytes);
  ByteReader in(bytes);
  const uint64_t hash = in.U64();
  const std::string_view part = in.Raw(in.remaining());
  const bool is_sound = exists && hash == Hash64(part) && set.RestorePart(part, read);
  if (!is_sound || set.next_part() == head.parts) set.FinishRestoring(is_sound);
  return true;
}

}  // namespace kindred::search
