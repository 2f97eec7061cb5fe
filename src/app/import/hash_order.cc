#include "import/hash_order.h"

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "base/hash.h"
#include "rdb/encoding.h"
#include "tree/tree_stop.h"

namespace kindred {
namespace {

using HashedFields = std::vector<std::pair<uint64_t, DumpedField>>;

RdbObject InHashOrder(Kind kind, HashedFields fields) {
  std::ranges::sort(fields, {}, &HashedFields::value_type::first);
  RdbObject piece;
  piece.kind = kind;
  for (auto& [hash, field] : fields) {
    if (kind == Kind::kSet) {
      piece.elements.push_back(std::move(field.name));
    } else {
      piece.fields.push_back(std::move(field));
    }
  }
  return piece;
}

}  // namespace

size_t BytesOfPart(const RdbObject& part) {
  size_t bytes = RdbReader::kElementBytes * (part.ElementCount() + part.fields.size());
  for (const std::string& element : part.elements) bytes += element.size();
  for (const DumpedField& field : part.fields) bytes += field.name.size() + field.value.size();
  for (const ScoredMember& scored : part.members) bytes += scored.member.size();
  return bytes;
}

absl::Status HashOrder::Add(const RdbObject& part) {
  kind_ = part.kind;
  std::array<std::string, size_t{1} << kFileBits> records;
  const auto add = [&records](std::string_view name, std::string_view value, uint64_t expires_ms) {
    RdbWriter out(&records[Hash64(name) >> (64 - kFileBits)]);
    out.Length(expires_ms);
    out.String(name);
    out.String(value);
  };
  for (const std::string& element : part.elements) add(element, {}, kNever);
  for (const DumpedField& field : part.fields) add(field.name, field.value, field.expires_ms);
  for (size_t i = 0; i < files_.size(); ++i) {
    if (records[i].empty()) continue;
    std::optional<InputFile>& file = files_[i];
    if (!file.has_value()) {
      absl::StatusOr<InputFile> made = InputFile::Temporary();
      if (!made.ok()) return made.status();
      file.emplace(*std::move(made));
    }
    if (absl::Status status = file->Append(records[i]); !status.ok()) return status;
  }
  return absl::OkStatus();
}

absl::Status HashOrder::Drain(size_t piece_bytes, OnPiece on_piece) {
  absl::Status status;
  for (std::optional<InputFile>& file : files_) {
    if (status.ok() && file.has_value()) status = DrainFile(*file, piece_bytes, on_piece);
    file.reset();
  }
  return status;
}

absl::Status HashOrder::DrainFile(InputFile& file, size_t piece_bytes, OnPiece on_piece) const {
  absl::Status status = file.Rewind();
  try {
    for (RdbReader in(file); status.ok() && !in.AtEnd();) {
      HashedFields fields;
      for (size_t bytes = 0; bytes < piece_bytes && !in.AtEnd();) {
        const uint64_t expires_ms = in.Length();
        DumpedField field{in.String(), in.String(), expires_ms};
        bytes += sizeof(HashedFields::value_type) + field.name.size() + field.value.size();
        fields.emplace_back(Hash64(field.name), std::move(field));
      }
      status = on_piece(InHashOrder(kind_, std::move(fields)));
    }
  } catch (const ReadStopped& stop) {
    return stop.status;
  } catch (const CommandError&) {
    return absl::DataLossError(file.path() + " has been changed");
  }
  return status;
}

}  // namespace kindred
