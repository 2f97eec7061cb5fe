// What an index keeps of a document: enough to test, score and sort it, and to find its postings.
//
//   row   := time:varint expires_ms:varint error:bytes words:varint field*
//   field := 0                                           it is missing
//          | 1                                           it is null, or an empty array
//          | 2 expires_ms:varint value:bytes terms:bytes
//   terms := (term:bytes positions:bytes)*               sorted; schema/terms.h
//
// Positions are ascending varints, and only words have them. The value of a vector is its hash. A
// row with an error has no fields, and one from before an FT.ALTER lacks the new ones.
//
// A view of the bytes, which can be used for one row after another. Of one thread.
#ifndef KINDRED_SCHEMA_INDEX_ROW_H_
#define KINDRED_SCHEMA_INDEX_ROW_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string_view>
#include <vector>

#include "base/bytes.h"

namespace kindred::search {

// When a document can be seen.
struct Lifetime {
  static constexpr uint64_t kForever = UINT64_MAX;

  uint64_t time = 0;
  uint64_t expires_ms = 0;

  // kForever is stored as 0.
  static Lifetime Read(ByteReader& in) { return {in.Varint(), in.Varint() - 1}; }
  void Write(ByteWriter& out) const {
    out.Varint(time);
    out.Varint(expires_ms + 1);
  }

  bool IsVisible(uint64_t time_min, uint64_t now_ms) const {
    return time >= time_min && now_ms < expires_ms;
  }
  // It is visible whenever `other` is.
  bool Includes(const Lifetime& other) const {
    return time >= other.time && expires_ms >= other.expires_ms;
  }
};

class IndexRow {
 public:
  enum class State : uint8_t { kMissing = 0, kNull = 1, kPresent = 2 };
  struct Term {
    std::string_view text;
    std::string_view positions;
  };

  // Fields that have expired by `now_ms` are missing. Malformed bytes make a row with an error.
  void Read(std::string_view bytes, uint64_t now_ms = 0);
  // For a partial row, which has only some terms, and no values. Those of a field are added in
  // their order.
  void Clear(size_t fields, uint64_t words);
  void AddTerm(size_t field, const Term& term) { fields_[field].terms.push_back(term); }

  const Lifetime& lifetime() const { return lifetime_; }
  // Why the document could not be indexed.
  std::string_view error() const { return error_; }
  uint64_t words() const { return words_; }

  bool IsMissing(size_t field) const {
    return field < count_ && fields_[field].state == State::kMissing;
  }
  bool Expires(size_t field) const { return Has(field) && fields_[field].expires_ms != 0; }
  std::optional<std::string_view> ValueOf(size_t field) const;
  std::span<const Term> TermsOf(size_t field);

 private:
  struct StoredField {
    State state = State::kMissing;
    uint64_t expires_ms = 0;
    std::string_view value;
    std::string_view unread_terms;
    std::vector<Term> terms;
  };

  bool Has(size_t field) const { return field < count_ && fields_[field].state == State::kPresent; }

  Lifetime lifetime_;
  std::string_view error_;
  uint64_t words_ = 0;
  std::vector<StoredField> fields_;  // the first count_; the others keep their memory
  size_t count_ = 0;
};

}  // namespace kindred::search

#endif  // KINDRED_SCHEMA_INDEX_ROW_H_
