#include "indexing/index_builds.h"

#include <algorithm>

#include "base/bytes.h"
#include "schema/index_path.h"
#include "topology/slot.h"

namespace kindred {

namespace {

// A node that finds another number deletes all index entries, and builds its indexes again.
constexpr uint8_t kBuildsFormat = 1;

// Whether a query may name the field. It errs towards yes, and ignores escapes.
bool Mentions(std::string text, std::string name) {
  std::erase(text, '\\');
  std::erase(name, '\\');
  return text.find(name) != std::string::npos;
}

}  // namespace

// A record key begins with its slot, so the slot tells how far the walk is.
double IndexBuild::FractionOf(const search::IndexDefinition& index) const {
  if (revision != search::RevisionOfData(index)) return 0;
  return is_done ? 1 : std::min<double>(ByteReader(next).U16(), kSlots - 1) / kSlots;
}

bool IndexBuild::CanAnswer(const search::IndexDefinition& index,
                           std::span<const std::string> args) const {
  if (built_fields == 0) return false;
  for (size_t i = built_fields; i < index.fields.size(); ++i) {
    const search::Field& field = index.fields[i];
    const auto names_it = [&](const std::string& arg) {
      return Mentions(arg, field.name) || arg == field.identifier;
    };
    // A word without a field's name is looked for in all text fields.
    if (field.type == search::FieldType::kText || std::ranges::any_of(args.subspan(2), names_it))
      return false;
  }
  return true;
}

std::string EncodeBuilds(const IndexBuilds& builds) {
  std::string bytes;
  ByteWriter out(&bytes);
  out.U8(kBuildsFormat);
  for (const auto& [id, build] : builds) {
    out.U64(id);
    out.Varint(build.revision);
    out.Varint(build.built_fields);
    out.U8(build.is_done ? 1 : 0);
    out.Bytes(build.next);
  }
  return bytes;
}

std::optional<IndexBuilds> DecodeBuilds(std::string_view bytes) {
  ByteReader in(bytes);
  if (in.U8() != kBuildsFormat) return {};
  IndexBuilds builds;
  while (in.remaining() > 0) {
    IndexBuild& build = builds[in.U64()];
    build = {in.Varint(), in.Varint(), in.U8() != 0, std::string(in.Bytes())};
  }
  if (!in.ok()) return {};
  return builds;
}

}  // namespace kindred
