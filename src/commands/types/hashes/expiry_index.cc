#include "hashes/expiry_index.h"

#include <algorithm>
#include <tuple>

#include "base/bytes.h"
#include "base/hash.h"

namespace kindred {
namespace {

std::string ExpiryKey(uint64_t expires_ms, uint64_t hash) {
  std::string key;
  ByteWriter out(&key);
  out.U64(expires_ms);
  out.U64(hash);
  return key;
}

}  // namespace

uint64_t FieldExpiryIndex::CountExpired(uint64_t now_ms) {
  const uint64_t due_ms = collection_.head().due_ms;
  if (due_ms == kNever || due_ms > now_ms) return 0;
  return tree().UpperBound(ExpiryKey(now_ms, UINT64_MAX));
}

void FieldExpiryIndex::Move(std::string_view name, uint64_t from_ms, uint64_t to_ms) {
  if (from_ms == to_ms) return;
  if (from_ms != kNever) Erase(name, from_ms);
  if (to_ms != kNever) Insert(name, to_ms);
}

void FieldExpiryIndex::Fill(std::span<const Expiry> expiries) {
  if (expiries.empty()) return;
  std::vector<std::tuple<uint64_t, uint64_t, std::string_view>> order;
  order.reserve(expiries.size());
  for (const auto& [name, expires_ms] : expiries)
    order.emplace_back(expires_ms, Hash64(name), name);
  std::ranges::sort(order);
  for (const auto& [expires_ms, hash, name] : order)
    tree().Append(ExpiryKey(expires_ms, hash), name);
  collection_.set_due_ms(std::get<0>(order.front()));
}

std::vector<std::string> FieldExpiryIndex::EarliestNames(uint64_t count) {
  std::vector<std::string> names;
  tree().Scan(0, count, Tree::Order::kAscending,
              [&](const Tree::Entry& entry) { names.emplace_back(entry.value); });
  return names;
}

void FieldExpiryIndex::EraseEarliest(uint64_t count) {
  tree().Erase(0, count);
  UpdateDue();
}

void FieldExpiryIndex::Insert(std::string_view name, uint64_t expires_ms) {
  const std::string key = ExpiryKey(expires_ms, Hash64(name));
  const uint64_t rank = tree().LowerBound(key);
  tree().Insert(rank, key, name);
  if (rank == 0) collection_.set_due_ms(expires_ms);
}

void FieldExpiryIndex::Erase(std::string_view name, uint64_t expires_ms) {
  const std::string key = ExpiryKey(expires_ms, Hash64(name));
  for (uint64_t rank = tree().LowerBound(key); rank < tree().size(); ++rank) {
    const Tree::Entry entry = tree().At(rank);
    if (entry.key != key) break;
    if (entry.value != name) continue;
    tree().Erase(rank);
    if (rank == 0) UpdateDue();
    return;
  }
  FailAsDamaged();
}

void FieldExpiryIndex::UpdateDue() {
  collection_.set_due_ms(tree().empty() ? kNever : ByteReader(tree().KeyAt(0)).U64());
}

}  // namespace kindred
