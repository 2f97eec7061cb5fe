#include "store/kept_totals.h"

#include "base/bytes.h"

namespace kindred {
namespace {

constexpr uint8_t kKeptVersion = 1;

}  // namespace

void KeptTotals::Apply(const KeptChange& change) {
  switch (change.what) {
    case KeptChange::What::kAdd:
      by_db[change.db] =
          static_cast<int64_t>(static_cast<uint64_t>(by_db[change.db]) + change.bytes);
      break;
    case KeptChange::What::kFlush:
      by_db.erase(change.db);
      break;
    case KeptChange::What::kForget:
      *this = {};
      break;
    case KeptChange::What::kComplete:
      is_complete = true;
      break;
  }
}

std::string KeptTotals::Encode() const {
  std::vector<KeptChange> changes;
  changes.reserve(by_db.size() + 1);
  for (const auto& [db, bytes] : by_db) changes.push_back({bytes, db});
  if (is_complete) changes.push_back({.what = KeptChange::What::kComplete});
  return EncodeKeptChanges(changes);
}

bool KeptTotals::Decode(std::string_view bytes, KeptTotals* totals) {
  *totals = {};
  std::vector<KeptChange> changes;
  if (!DecodeKeptChanges(bytes, &changes)) return false;
  for (const KeptChange& change : changes) totals->Apply(change);
  return true;
}

std::string EncodeKeptChanges(const std::vector<KeptChange>& changes) {
  std::string bytes;
  ByteWriter out(&bytes);
  out.U8(kKeptVersion);
  out.Varint(changes.size());
  for (const KeptChange& change : changes) {
    out.U8(static_cast<uint8_t>(change.what));
    out.U8(change.db);
    out.U64(static_cast<uint64_t>(change.bytes));
  }
  return bytes;
}

bool DecodeKeptChanges(std::string_view bytes, std::vector<KeptChange>* changes) {
  changes->clear();
  ByteReader in(bytes);
  if (in.U8() != kKeptVersion) return false;
  for (uint64_t left = in.Varint(); left > 0 && in.ok(); --left) {
    KeptChange& change = changes->emplace_back();
    change.what = static_cast<KeptChange::What>(in.U8());
    change.db = in.U8();
    change.bytes = static_cast<int64_t>(in.U64());
    if (change.what > KeptChange::What::kComplete) return false;
  }
  return in.AtEnd();
}

}  // namespace kindred
