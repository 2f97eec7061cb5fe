// HRANDFIELD. Fields are drawn by rank, so each is equally likely.
#include <algorithm>
#include <vector>

#include "absl/container/flat_hash_set.h"
#include "collection/arguments.h"
#include "command/handler_tools.h"
#include "hashes/hash_rows.h"

namespace kindred {
namespace {

// With a negative count the hash's size does not limit the reply. A larger one is refused.
constexpr uint64_t kRepeatedFieldsMax = 10'000'000;
constexpr size_t kRepeatedFieldBytesMax = size_t{512} << 20;
constexpr std::string_view kTooManyFields = "ERR value is out of range";

// If fewer than one rank in so many has a field that is not expired, all are read.
constexpr uint64_t kRanksPerFieldMax = 8;
// A draw succeeds at least one time in 16, so only a damaged hash needs this many rounds.
constexpr int kDrawRoundsMax = 1024;

struct FieldSample {
  uint64_t count = 1;
  bool repeats = false;
  bool has_values = false;
};

FieldSample FieldSampleArguments(Args args) {
  if (args.size() == 2) return {};
  const int64_t count = IntegerArgument(args[2]);
  if (count == INT64_MIN) {
    Fail(
        "ERR value is out of range, value must between -9223372036854775807 and "
        "9223372036854775807");
  }
  if (args.size() > 4 || (args.size() == 4 && !SameWord(args[3], "withvalues"))) Fail(kSyntax);
  const FieldSample sample = {static_cast<uint64_t>(count < 0 ? -count : count), count < 0,
                              args.size() == 4};
  if (sample.has_values && sample.count > INT64_MAX / 2) Fail(kTooManyFields);
  return sample;
}

void DrawFromAll(Hash& hash, const FieldSample& sample, Random& random, Hash::Visit visit) {
  std::vector<Hash::Field> all;
  hash.ForEach([&](const Hash::Field& field) { all.push_back(field); });
  if (all.size() != hash.size()) FailAsDamaged();
  if (sample.repeats) {
    for (uint64_t i = 0; i < sample.count; ++i) visit(all[random.Below(all.size())]);
    return;
  }
  // Selection sampling, which keeps their order.
  for (uint64_t i = 0, wanted = sample.count; wanted > 0; ++i) {
    if (random.Below(all.size() - i) >= wanted) continue;
    visit(all[i]);
    --wanted;
  }
}

// Each round draws again for the ranks that were expired or taken already.
void DrawByRank(Hash& hash, const FieldSample& sample, Random& random, Hash::Visit visit) {
  absl::flat_hash_set<uint64_t> drawn;
  uint64_t wanted = sample.count;
  for (int round = 0; wanted > 0; ++round) {
    if (round == kDrawRoundsMax) FailAsDamaged();
    ForEachElement(wanted, [&](size_t) {
      const uint64_t rank = random.Below(hash.ranks());
      if (!sample.repeats && !drawn.insert(rank).second) return;
      const std::optional<Hash::Field> field = hash.At(rank);
      if (!field.has_value()) return;
      visit(*field);
      --wanted;
    });
  }
}

void Hrandfield(CommandKeys& keys, Args args, ReplyWriter& reply) {
  const bool has_count = args.size() > 2;
  FieldSample sample = FieldSampleArguments(args);
  std::optional<Hash> hash = ReadHash(keys);
  const uint64_t size = hash.has_value() ? hash->size() : 0;
  if (size == 0 || sample.count == 0) return has_count ? reply.Array(0) : reply.Nil();
  if (!sample.repeats) sample.count = std::min(sample.count, size);
  if (sample.repeats && sample.count > kRepeatedFieldsMax) Fail(kTooManyFields);

  const bool has_pairs = sample.has_values && reply.protocol() == 3;
  if (has_count) reply.Array(sample.has_values && !has_pairs ? 2 * sample.count : sample.count);
  size_t bytes = 0;
  const auto write = [&](const Hash::Field& field) {
    bytes += field.name.size() + (sample.has_values ? field.value.size() : 0);
    if (sample.repeats && bytes > kRepeatedFieldBytesMax) Fail(kTooManyFields);
    if (has_pairs) reply.Array(2);
    reply.Bulk(field.name);
    if (sample.has_values) reply.Bulk(field.value);
  };
  const bool reads_all = sample.count > size / 2 || size * kRanksPerFieldMax < hash->ranks();
  (reads_all ? DrawFromAll : DrawByRank)(*hash, sample, keys.random(), write);
}

constexpr CommandRow kHashRandomRows[] = {
    HashRow({.name = "hrandfield",
             .arity = -2,
             .flags = kFlagReadonly,
             .key_use = kKeyReadOnly | kKeyAccess,
             .run = Run<Hrandfield>,
             .summary = "Picks random fields of a hash; with a negative count they may repeat.",
             .since = "6.2.0",
             .complexity = "O(log N) for each field returned",
             .arguments = "key [options={count [WITHVALUES]}]",
             .tips = "nondeterministic_output"}),
};

}  // namespace

std::span<const CommandRow> HashRandomCommands() { return kHashRandomRows; }

}  // namespace kindred
