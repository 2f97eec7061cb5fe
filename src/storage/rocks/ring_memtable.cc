#include "rocks/ring_memtable.h"

#include <endian.h>
#include <rocksdb/slice.h>

#include <algorithm>
#include <array>
#include <atomic>
#include <bit>
#include <cstdint>
#include <cstring>
#include <memory>
#include <new>
#include <optional>
#include <type_traits>
#include <utility>
#include <vector>

#include "base/bytes.h"
#include "base/check.h"
#include "base/prefetch.h"
#include "rocks/huge_page_arena.h"

namespace kindred {

namespace {

using rocksdb::Slice;

constexpr size_t kSlots = 16384;
constexpr int kPlaceBits = 3;  // of a place's 32, that tell the buckets of one slot apart
constexpr size_t kBuckets = kSlots << kPlaceBits;
constexpr uint8_t kLevels = 12;          // one in four entries reaches the next level
constexpr uint32_t kEntriesPlain = 16;   // a bucket with more gets upper levels
constexpr size_t kInternalTagBytes = 8;  // RocksDB's sequence and type behind each user key
constexpr size_t kFetchDepth = 12;       // entries of a bucket that are fetched ahead
constexpr size_t kFetchStep = 2;         // buckets between two looks
constexpr size_t kCacheLineBytes = 64;
constexpr size_t kWordBits = 64;

// Keys of any other shape are welcome, too: the number only has to grow with the key.
uint64_t PositionOf(std::string_view key) {
  if (key.size() >= sizeof(uint64_t)) return ByteReader(key).U64() >> 16;
  uint64_t position = 0;
  for (size_t i = 0; i < 6; ++i) {
    position = position << 8 | (i < key.size() ? static_cast<uint8_t>(key[i]) : 0);
  }
  return position;
}

size_t BucketAt(uint64_t position) {
  return std::min<uint64_t>(position >> (32 - kPlaceBits), kBuckets - 1);
}

// RocksDB's order: by user key, and then the higher tag first. Its comparator costs three indirect
// calls.
bool IsBefore(const Slice& a, const Slice& b) {
  const size_t a_size = a.size() - kInternalTagBytes, b_size = b.size() - kInternalTagBytes;
  if (const int order = Slice(a.data(), a_size).compare({b.data(), b_size})) return order < 0;
  uint64_t a_tag = 0, b_tag = 0;
  std::memcpy(&a_tag, a.data() + a_size, kInternalTagBytes);
  std::memcpy(&b_tag, b.data() + b_size, kInternalTagBytes);
  return le64toh(a_tag) > le64toh(b_tag);
}

struct ExpectedInserts {
  std::vector<uint64_t> positions;
  size_t done = 0;
};
thread_local ExpectedInserts expected_inserts;

// An entry's links. Its bytes, in RocksDB's encoding, follow it; the links of its upper levels
// precede it, so that both are found without knowing its height.
class Node {
 public:
  explicit Node(uint8_t height) : height_(height) {}

  std::atomic<Node*>& Link(uint8_t level) {
    return *(reinterpret_cast<std::atomic<Node*>*>(this) - level);  // next_ comes first
  }
  Node* Next(uint8_t level) { return Link(level).load(std::memory_order_acquire); }
  uint8_t height() const { return height_; }
  char* entry() { return reinterpret_cast<char*>(this + 1); }

 private:
  std::atomic<Node*> next_{nullptr};
  const uint8_t height_;
};

// The starts of a long bucket's upper levels; [0] is not used.
struct Tower {
  std::array<std::atomic<Node*>, kLevels> first{};
};

struct Bucket {
  std::atomic<Node*> first{nullptr};
  std::atomic<Tower*> tower{nullptr};
  uint32_t entries = 0;  // the writer's; counts up to kEntriesPlain only
};

class RingMemtable : public rocksdb::MemTableRep {
 public:
  RingMemtable(const KeyComparator& compare, rocksdb::Allocator* allocator, size_t buckets)
      : MemTableRep(allocator),
        compare_(compare),
        bucket_count_(buckets),
        arena_(buckets == kBuckets ? std::make_unique<HugePageArena>() : nullptr),
        buckets_(New<Bucket>(buckets)),
        occupied_(New<std::atomic<uint64_t>>(buckets / kWordBits + 1)) {}

  rocksdb::KeyHandle Allocate(size_t size, char** entry) override;
  void Insert(rocksdb::KeyHandle handle) override;
  bool Contains(const char* entry) const override;
  size_t ApproximateMemoryUsage() override { return arena_ == nullptr ? 0 : arena_->bytes(); }
  Iterator* GetIterator(rocksdb::Arena* arena) override;
  Iterator* GetDynamicPrefixIterator(rocksdb::Arena* arena) override;

  size_t bucket_count() const { return bucket_count_; }
  size_t BucketOf(const Slice& internal_key) const {
    return BucketAt(PositionOf({internal_key.data(), internal_key.size() - kInternalTagBytes})) *
           bucket_count_ / kBuckets;
  }
  // The first entry of the bucket that is not before `internal_key`, or null.
  Node* AtOrAfter(size_t bucket, const Slice& internal_key) const;
  // The last entry of the bucket that is before `internal_key`, or null.
  Node* LastBefore(size_t bucket, const Slice& internal_key) const;
  Node* Last(size_t bucket) const;
  // The first bucket from this one on that has entries, or else the last of all.
  size_t NextOccupied(size_t bucket) const;
  Node* First(size_t bucket) const {
    return buckets_[bucket].first.load(std::memory_order_acquire);
  }
  Slice KeyOf(Node* node) const {
    const auto size = static_cast<uint8_t>(*node->entry());  // the first byte of a varint
    return size < 0x80 ? Slice(node->entry() + 1, size) : compare_.decode_key(node->entry());
  }
  // Asks for the memory of entries that an iterator at the beginning of `bucket` comes to soon: the
  // first `entries` of each bucket.
  void FetchBehind(size_t bucket, size_t entries) const;

 private:
  using Path = std::array<Node*, kLevels>;

  template <typename Before>
  Node* LastWhere(size_t bucket, const Before& before, Path* path) const;
  template <typename Thing>
  Thing* New(size_t count);
  char* AllocateAligned(size_t bytes);
  bool AdvancePath(const Slice& internal_key, Path* path) const;
  void FetchExpected() const;
  uint8_t DrawHeight();
  void BuildTower(Bucket* bucket);

  const KeyComparator& compare_;
  const size_t bucket_count_;
  // Of the buckets, their towers, and the entries. Null: they are in RocksDB's arena, which starts
  // small.
  const std::unique_ptr<HugePageArena> arena_;
  Bucket* const buckets_;
  std::atomic<uint64_t>* const occupied_;  // a bit for each bucket, set after its first entry
  uint64_t random_ = 0x9e3779b97f4a7c15;   // the writer's
  Path finger_{};  // likewise: the path up to the entry that last came into a long bucket,
  size_t finger_bucket_ = 0;  // which is this one
};

// Walks down from the top level and on as long as `before(node)`; so far as that holds for a
// prefix of the bucket, the answer is the prefix's last entry. `path`, if any, gets the last
// entry of the prefix on each level.
template <typename Before>
Node* RingMemtable::LastWhere(size_t bucket, const Before& before, Path* path) const {
  Bucket& start = buckets_[bucket];
  Tower* tower = start.tower.load(std::memory_order_acquire);
  Node* last = nullptr;
  for (uint8_t level = tower != nullptr ? kLevels - 1 : 0;; --level) {
    Node* next = last != nullptr ? last->Next(level)
                 : level > 0     ? tower->first[level].load(std::memory_order_acquire)
                                 : start.first.load(std::memory_order_acquire);
    while (next != nullptr && before(next)) {
      last = next;
      next = last->Next(level);
    }
    if (path != nullptr) (*path)[level] = last;
    if (level == 0) return last;
  }
}

Node* RingMemtable::LastBefore(size_t bucket, const Slice& internal_key) const {
  auto before = [&](Node* node) { return IsBefore(KeyOf(node), internal_key); };
  return LastWhere(bucket, before, nullptr);
}

Node* RingMemtable::AtOrAfter(size_t bucket, const Slice& internal_key) const {
  Node* last = LastBefore(bucket, internal_key);
  Node* next = last != nullptr ? last->Next(0) : First(bucket);
  // The writer may have put entries between the two looks.
  while (next != nullptr && IsBefore(KeyOf(next), internal_key)) next = next->Next(0);
  return next;
}

Node* RingMemtable::Last(size_t bucket) const {
  return LastWhere(
      bucket, [](Node*) { return true; }, nullptr);
}

size_t RingMemtable::NextOccupied(size_t bucket) const {
  for (; bucket < bucket_count_; bucket += kWordBits - bucket % kWordBits) {
    const uint64_t bits =
        occupied_[bucket / kWordBits].load(std::memory_order_acquire) >> (bucket % kWordBits);
    if (bits != 0) return bucket + std::countr_zero(bits);
  }
  return bucket_count_ - 1;
}

// Each look fetches an entry further down its bucket, by way of those that earlier looks fetched.
void RingMemtable::FetchBehind(size_t bucket, size_t entries) const {
  for (size_t depth = 0; depth < std::min(entries, kFetchDepth); ++depth) {
    const size_t other = bucket + (kFetchDepth - depth) * kFetchStep;
    if (other >= bucket_count_) continue;
    Node* node = First(other);
    for (size_t i = 0; i < depth && node != nullptr; ++i) node = node->Next(0);
    if (node == nullptr) continue;
    Prefetch(node, (depth == 0 ? 4 : 2) * kCacheLineBytes);  // the first one's value is read
  }
}

// Walks the buckets of the next inserts side by side, each as far as its insert will.
void RingMemtable::FetchExpected() const {
  constexpr size_t kTogether = 32;
  const size_t first = expected_inserts.done++;
  std::span<const uint64_t> positions = expected_inserts.positions;
  if (first % kTogether != 0 || first + 1 >= positions.size()) return;
  positions = positions.subspan(first, std::min(kTogether, positions.size() - first));
  for (uint64_t position : positions) Prefetch(&buckets_[BucketAt(position)]);
  std::array<std::pair<Node*, uint64_t>, kTogether> walks;
  size_t walking = 0;
  const auto step_to = [&](Node* node, uint64_t position) {
    if (node == nullptr) return;
    Prefetch(node);
    Prefetch(node->entry() + kCacheLineBytes / 2);
    walks[walking++] = {node, position};
  };
  for (uint64_t position : positions) {
    // A long bucket is searched from its upper levels.
    if (buckets_[BucketAt(position)].entries <= kEntriesPlain)
      step_to(First(BucketAt(position)), position);
  }
  while (walking > 0) {
    for (const auto& [node, position] : std::span(walks).first(std::exchange(walking, 0))) {
      if (PositionOf(KeyOf(node).ToStringView()) < position) step_to(node->Next(0), position);
    }
  }
}

char* RingMemtable::AllocateAligned(size_t bytes) {
  if (arena_ != nullptr) return arena_->Allocate(bytes);
  char* unaligned = nullptr;
  MemTableRep::Allocate(bytes + HugePageArena::kAlignment - 1, &unaligned);
  return unaligned + (0 - reinterpret_cast<uintptr_t>(unaligned)) % HugePageArena::kAlignment;
}

// Nothing in the arena is ever destroyed.
template <typename Thing>
Thing* RingMemtable::New(size_t count) {
  static_assert(alignof(Thing) <= HugePageArena::kAlignment &&
                std::is_trivially_destructible_v<Thing>);
  auto* things = reinterpret_cast<Thing*>(AllocateAligned(count * sizeof(Thing)));
  std::uninitialized_value_construct_n(things, count);
  return things;
}

uint8_t RingMemtable::DrawHeight() {
  random_ = random_ * 6364136223846793005 + 1442695040888963407;
  uint64_t bits = random_ >> 32;
  uint8_t height = 1;
  for (; height < kLevels && bits % 4 == 0; bits /= 4) ++height;
  return height;
}

rocksdb::KeyHandle RingMemtable::Allocate(size_t size, char** entry) {
  uint8_t height = DrawHeight();
  size_t upper_bytes = (height - 1) * sizeof(std::atomic<Node*>);
  static_assert(alignof(Node) <= HugePageArena::kAlignment);
  char* bytes = AllocateAligned(upper_bytes + sizeof(Node) + size);
  for (size_t offset = 0; offset < upper_bytes; offset += sizeof(std::atomic<Node*>)) {
    new (bytes + offset) std::atomic<Node*>(nullptr);
  }
  Node* node = new (bytes + upper_bytes) Node(height);
  *entry = node->entry();
  return node;
}

// A finger search, as expiry entries, index data and pages come in sorted runs: it climbs only as
// far as the last entry's path is wrong for this one. False: it has to be found from the top.
bool RingMemtable::AdvancePath(const Slice& internal_key, Path* path) const {
  const auto before = [&](Node* node) {
    return node != nullptr && IsBefore(KeyOf(node), internal_key);
  };
  if (!before((*path)[0])) return false;
  uint8_t level = 0;
  while (level < kLevels && (*path)[level] != nullptr && before((*path)[level]->Next(level)))
    ++level;
  if (level == kLevels || (*path)[level] == nullptr) return false;
  if (level == 0) return true;
  for (Node* last = (*path)[level - 1]->Next(level - 1); level > 0; (*path)[--level] = last) {
    while (before(last->Next(level - 1))) last = last->Next(level - 1);
  }
  return true;
}

void RingMemtable::Insert(rocksdb::KeyHandle handle) {
  if (bucket_count_ == kBuckets) FetchExpected();
  Node* node = static_cast<Node*>(handle);
  Slice internal_key = KeyOf(node);
  size_t number = BucketOf(internal_key);
  Bucket& bucket = buckets_[number];
  Tower* tower = bucket.tower.load(std::memory_order_relaxed);

  Path own_path{};
  const bool has_finger = tower != nullptr && std::exchange(finger_bucket_, number) == number;
  Path& path = tower != nullptr ? finger_ : own_path;
  auto before = [&](Node* other) { return IsBefore(KeyOf(other), internal_key); };
  if (!has_finger || !AdvancePath(internal_key, &path)) LastWhere(number, before, &path);
  uint8_t height = tower != nullptr ? node->height() : 1;
  // From the bottom up, and each link after what it leads to: a reader sees the entry or not.
  for (uint8_t level = 0; level < height; ++level) {
    std::atomic<Node*>& link = path[level] != nullptr ? path[level]->Link(level)
                               : level > 0            ? tower->first[level]
                                                      : bucket.first;
    node->Link(level).store(link.load(std::memory_order_relaxed), std::memory_order_relaxed);
    link.store(node, std::memory_order_release);
    path[level] = node;
  }
  if (bucket.entries == 0)
    occupied_[number / kWordBits].fetch_or(uint64_t{1} << (number % kWordBits),
                                           std::memory_order_release);
  if (tower == nullptr && ++bucket.entries > kEntriesPlain) BuildTower(&bucket);
}

void RingMemtable::BuildTower(Bucket* bucket) {
  Tower* tower = New<Tower>(1);
  Path last{};
  for (Node* node = bucket->first.load(std::memory_order_relaxed); node; node = node->Next(0)) {
    for (uint8_t level = 1; level < node->height(); ++level) {
      auto& link = last[level] != nullptr ? last[level]->Link(level) : tower->first[level];
      link.store(node, std::memory_order_relaxed);
      last[level] = node;
    }
  }
  bucket->tower.store(tower, std::memory_order_release);
}

bool RingMemtable::Contains(const char* entry) const {
  Slice internal_key = compare_.decode_key(entry);
  Node* node = AtOrAfter(BucketOf(internal_key), internal_key);
  return node != nullptr && compare_(node->entry(), internal_key) == 0;
}

class RingIterator : public rocksdb::MemTableRep::Iterator {
 public:
  // One that is not `whole` ends with the bucket that Seek chose.
  RingIterator(const RingMemtable& table, bool whole) : table_(table), whole_(whole) {}

  bool Valid() const override { return node_ != nullptr; }
  const char* key() const override { return node_->entry(); }

  void Next() override {
    ++steps_;
    node_ = node_->Next(0);
    if (node_ == nullptr) ToNextBucket();
  }

  void Prev() override {
    node_ = table_.LastBefore(bucket_, table_.KeyOf(node_));
    if (node_ == nullptr) ToPreviousBucket();
  }

  void Seek(const Slice& internal_key, const char*) override {
    bucket_ = table_.BucketOf(internal_key);
    node_ = table_.AtOrAfter(bucket_, internal_key);
    if (node_ == nullptr) ToNextBucket();
  }

  // The last entry that is not behind the key. No two entries are equal, so it is the entry at
  // the key, if there is one, or else the last one before.
  void SeekForPrev(const Slice& internal_key, const char*) override {
    bucket_ = table_.BucketOf(internal_key);
    node_ = table_.AtOrAfter(bucket_, internal_key);
    if (node_ != nullptr && table_.KeyOf(node_) == internal_key) return;
    node_ = table_.LastBefore(bucket_, internal_key);
    if (node_ == nullptr) ToPreviousBucket();
  }

  void SeekToFirst() override {
    bucket_ = 0;
    node_ = table_.First(bucket_);
    if (node_ == nullptr) ToNextBucket();
  }

  void SeekToLast() override {
    bucket_ = table_.bucket_count() - 1;
    node_ = table_.Last(bucket_);
    if (node_ == nullptr) ToPreviousBucket();
  }

 private:
  void ToNextBucket() {
    while (whole_ && node_ == nullptr && bucket_ + 1 < table_.bucket_count()) {
      bucket_ = table_.NextOccupied(bucket_ + 1);
      node_ = table_.First(bucket_);
      // A look beyond the end of a bucket costs a mispredicted branch.
      table_.FetchBehind(bucket_, 1 + 3 * steps_ / (2 * ++buckets_passed_));
    }
  }
  void ToPreviousBucket() {
    while (whole_ && node_ == nullptr && bucket_ > 0) node_ = table_.Last(--bucket_);
  }

  const RingMemtable& table_;
  const bool whole_;
  size_t bucket_ = 0;
  Node* node_ = nullptr;
  size_t steps_ = 0, buckets_passed_ = 0;  // how long buckets are here
};

// RocksDB wants its iterators in an arena whose class it does not publish. But an arena is an
// allocator, its only base, and a table made on an allocator can allocate from it.
class ArenaUser : public rocksdb::MemTableRep {
 public:
  explicit ArenaUser(rocksdb::Arena* arena)
      : MemTableRep(reinterpret_cast<rocksdb::Allocator*>(arena)) {}
  void Insert(rocksdb::KeyHandle) override { CHECK(false); }
  bool Contains(const char*) const override { return false; }
  size_t ApproximateMemoryUsage() override { return 0; }
  Iterator* GetIterator(rocksdb::Arena*) override { return nullptr; }

  RingIterator* NewIterator(const RingMemtable& table, bool whole) {
    char* bytes = nullptr;
    Allocate(sizeof(RingIterator) + alignof(RingIterator) - 1, &bytes);
    auto address = reinterpret_cast<uintptr_t>(bytes);
    return new (bytes + (0 - address) % alignof(RingIterator)) RingIterator(table, whole);
  }
};

rocksdb::MemTableRep::Iterator* RingMemtable::GetIterator(rocksdb::Arena* arena) {
  if (arena == nullptr) return new RingIterator(*this, true);
  return ArenaUser(arena).NewIterator(*this, true);
}

rocksdb::MemTableRep::Iterator* RingMemtable::GetDynamicPrefixIterator(rocksdb::Arena* arena) {
  if (arena != nullptr) return ArenaUser(arena).NewIterator(*this, false);
  // MemTableRep::Get takes one of these for each look-up and never deletes it, so each thread has
  // one to use again. (With max_successive_merges, or updates in place, RocksDB would delete
  // its own; Kindred uses neither.)
  static thread_local std::optional<RingIterator> iterator;
  iterator.emplace(*this, false);
  return &*iterator;
}

class RingMemtableFactory : public rocksdb::MemTableRepFactory {
 public:
  explicit RingMemtableFactory(size_t buckets) : buckets_(buckets) {}
  const char* Name() const override { return "kindred.RingMemtable"; }
  rocksdb::MemTableRep* CreateMemTableRep(const rocksdb::MemTableRep::KeyComparator& compare,
                                          rocksdb::Allocator* allocator,
                                          const rocksdb::SliceTransform*,
                                          rocksdb::Logger*) override {
    return new RingMemtable(compare, allocator, buckets_);
  }

 private:
  const size_t buckets_;
};

}  // namespace

void ExpectRingInserts(std::span<const std::string_view> keys) {
  constexpr size_t kKeysMax = 65'536;
  expected_inserts.done = 0;
  expected_inserts.positions.clear();
  for (std::string_view key : keys.first(std::min(keys.size(), kKeysMax)))
    expected_inserts.positions.push_back(PositionOf(key));
}

std::shared_ptr<rocksdb::MemTableRepFactory> NewRingMemtableFactory() {
  return std::make_shared<RingMemtableFactory>(kBuckets);
}

std::shared_ptr<rocksdb::MemTableRepFactory> NewSkipListMemtableFactory() {
  return std::make_shared<RingMemtableFactory>(1);
}

}  // namespace kindred
