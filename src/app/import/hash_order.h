// Puts the elements of a large set or hash into the order in which Kindred stores them, that of
// their names' hashes (tree/dictionary.h). Added in that order they fill one page after the other;
// in any other, each would rewrite a page.
//
// They pass through temporary files, one for each range of hashes. A file that is too large to be
// sorted in memory is sorted in pieces, each of which rewrites the pages of its range.
//
// One thread.
#ifndef KINDRED_IMPORT_HASH_ORDER_H_
#define KINDRED_IMPORT_HASH_ORDER_H_

#include <array>
#include <cstddef>
#include <optional>

#include "absl/functional/function_ref.h"
#include "import/input_file.h"
#include "rdb/object.h"

namespace kindred {

class HashOrder {
 public:
  using OnPiece = absl::FunctionRef<absl::Status(const RdbObject& piece)>;

  // REQUIRES: all parts are of one set or hash
  absl::Status Add(const RdbObject& part);
  // Pieces of about so many bytes of memory.
  absl::Status Drain(size_t piece_bytes, OnPiece on_piece);

 private:
  static constexpr size_t kFileBits = 6;

  absl::Status DrainFile(InputFile& file, size_t piece_bytes, OnPiece on_piece) const;

  Kind kind_ = Kind::kSet;
  // (expires_ms:length name:string value:string)*, as in rdb/encoding.h
  std::array<std::optional<InputFile>, size_t{1} << kFileBits> files_;
};

// About what the elements of a set, hash or sorted set take in memory; more than in a payload.
size_t BytesOfPart(const RdbObject& part);

}  // namespace kindred

#endif  // KINDRED_IMPORT_HASH_ORDER_H_
