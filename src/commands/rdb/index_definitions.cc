#include "rdb/index_definitions.h"

#include <bit>
#include <span>
#include <utility>

#include "base/quoted.h"
#include "fmt/format.h"
#include "rdb/module_values.h"

namespace kindred {

namespace {

constexpr uint64_t kIndexVersionMin = 22, kIndexVersionMax = 27;
constexpr uint64_t kVersionWithShapes = 23, kVersionWithIndexAll = 24;
constexpr uint64_t kVersionWithoutCapacity = 25, kVersionWithRerank = 27;
constexpr size_t kDefinitionsBytesMax = size_t{64} << 20;

constexpr uint64_t kHasStopWords = 0x8, kHasSynonyms = 0x100, kIsTemporary = 0x200;
enum RdbFieldType : uint8_t {
  kRdbText = 1,
  kRdbNumeric = 2,
  kRdbGeo = 4,
  kRdbTag = 8,
  kRdbVector = 16,
  kRdbShape = 32
};
constexpr uint64_t kIsPhonetic = 0x8;
// In the order in which FT.CREATE takes them.
constexpr std::pair<uint64_t, const char*> kFieldOptions[] = {
    {0x2, "NOSTEM"},         {0x40, "WITHSUFFIXTRIE"}, {0x100, "INDEXEMPTY"},
    {0x200, "INDEXMISSING"}, {0x1, "SORTABLE"},        {0x21, "UNF"},
    {0x4, "NOINDEX"}};

constexpr const char* kRdbLanguages[] = {
    "english",    "arabic",  "basque",     "catalan", "chinese",   "danish",     "dutch",
    "finnish",    "french",  "german",     "greek",   "hindi",     "hungarian",  "italian",
    "indonesian", "irish",   "lithuanian", "nepali",  "norwegian", "portuguese", "romanian",
    "russian",    "spanish", "swedish",    "tamil",   "turkish",   "armenian",   "serbian",
    "yiddish",    "tagalog", "malay"};
constexpr const char* kVectorTypes[] = {"FLOAT32", "FLOAT64", "BFLOAT16",
                                        "FLOAT16", "INT8",    "UINT8"};
constexpr const char* kVectorMetrics[] = {"L2", "IP", "COSINE"};
constexpr uint64_t kFlatAlgorithm = 0, kHnswAlgorithm = 1, kTieredAlgorithm = 2;

// Like a ByteReader, it fails for good at the first value of another type, and then reads zeros.
class ModuleValueReader {
 public:
  explicit ModuleValueReader(RdbReader& in) : in_(in) {}

  uint64_t Number() { return Next(ModuleTag::kUnsigned) ? in_.Length() : 0; }
  std::string Decimal() { return std::to_string(Number()); }
  std::string Double() {
    return fmt::format("{}", Next(ModuleTag::kDouble) ? std::bit_cast<double>(in_.Fixed64()) : 0);
  }
  std::string Choice(std::span<const char* const> names) {
    const uint64_t number = Number();
    return number < names.size() ? names[number] : "unknown";
  }
  std::string String() {
    std::string bytes = Next(ModuleTag::kString) ? in_.String() : "";
    Charge(bytes.size());
    return bytes;
  }
  std::string Text() {
    std::string text = String();
    if (text.ends_with('\0')) text.pop_back();
    return text;
  }
  void Skip(int numbers) {
    for (int i = 0; i < numbers; ++i) Number();
  }
  // Counts memory that is kept.
  void Charge(size_t bytes) { bytes_ += bytes; }

  bool ok() const { return ok_; }
  // Passes over the rest.
  void Stop() {
    if (std::exchange(ok_, false)) SkipModuleValues(in_);
  }

 private:
  bool Next(ModuleTag wanted) {
    Charge(sizeof(std::string));
    if (bytes_ > kDefinitionsBytesMax) Stop();
    if (!ok_) return false;
    const uint64_t tag = in_.Length();
    const bool is_signed = tag == static_cast<uint64_t>(ModuleTag::kSigned);
    if (tag == static_cast<uint64_t>(wanted) || (is_signed && wanted == ModuleTag::kUnsigned))
      return true;
    ok_ = SkipModuleValue(tag, in_);
    Stop();
    return false;
  }

  RdbReader& in_;
  size_t bytes_ = 0;
  bool ok_ = true;
};

using IndexWords = std::vector<std::string>;

void AddWords(IndexWords* words, const IndexWords& more) {
  words->insert(words->end(), more.begin(), more.end());
}

IndexWords ReadVectorField(uint64_t version, ModuleValueReader& in) {
  in.Skip(1);  // the size of a vector
  uint64_t algorithm = in.Number();
  if (algorithm == kTieredAlgorithm) {
    algorithm = in.Number();
    in.Skip(1);
  }
  IndexWords options = {"TYPE",       in.Choice(kVectorTypes), "DIM",
                        in.Decimal(), "DISTANCE_METRIC",       in.Choice(kVectorMetrics)};
  in.Skip(1);  // whether its path has several values
  const bool has_capacity = version < kVersionWithoutCapacity;
  if (algorithm == kFlatAlgorithm) {
    in.Skip(has_capacity ? 2 : 0);
  } else if (algorithm == kHnswAlgorithm) {
    in.Skip(has_capacity ? 1 : 0);
    AddWords(&options,
             {"M", in.Decimal(), "EF_CONSTRUCTION", in.Decimal(), "EF_RUNTIME", in.Decimal()});
    const std::string epsilon = has_capacity ? "0" : in.Double();
    if (epsilon != "0") AddWords(&options, {"EPSILON", epsilon});
    in.Skip(version >= kVersionWithRerank ? 1 : 0);
  } else {
    in.Skip(5);
    in.Double();
  }
  const char* const name = algorithm == kFlatAlgorithm   ? "FLAT"
                           : algorithm == kHnswAlgorithm ? "HNSW"
                                                         : "SVS-VAMANA";
  options.insert(options.begin(), {"VECTOR", name, std::to_string(options.size())});
  return options;
}

IndexWords ReadFieldType(uint64_t type, uint64_t version, ModuleValueReader& in) {
  switch (type) {
    case kRdbText:
      in.Skip(1);
      return {"TEXT", "WEIGHT", in.Double()};
    case kRdbNumeric:
      return {"NUMERIC"};
    case kRdbGeo:
      return {"GEO"};
    case kRdbTag: {
      IndexWords words = {"TAG"};
      if ((in.Number() & 1) != 0) words.emplace_back("CASESENSITIVE");
      if (const std::string separator = in.Text(); !separator.empty())
        AddWords(&words, {"SEPARATOR", separator});
      return words;
    }
    case kRdbVector:
      return ReadVectorField(version, in);
    case kRdbShape:
      in.Skip(version >= kVersionWithShapes ? 1 : 0);
      return {"GEOSHAPE"};
    default:
      in.Stop();
      return {};
  }
}

void ReadIndexField(uint64_t version, ModuleValueReader& in, IndexWords* schema) {
  const std::string name = in.Text();
  if (in.Number() == 1) AddWords(schema, {in.Text(), "AS"});
  schema->push_back(name);
  const uint64_t type = in.Number(), options = in.Number();
  in.Skip(1);
  AddWords(schema, ReadFieldType(type, version, in));
  if ((options & kIsPhonetic) != 0) schema->insert(schema->end(), {"PHONETIC", "dm:en"});
  for (const auto& [bits, option] : kFieldOptions) {
    if ((options & bits) == bits) schema->emplace_back(option);
  }
}

void ReadIndexRule(uint64_t version, ModuleValueReader& in, IndexWords* create) {
  AddWords(create, {"ON", in.Text()});
  const uint64_t prefixes = in.Number();
  if (prefixes > 0) AddWords(create, {"PREFIX", std::to_string(prefixes)});
  for (uint64_t i = 0; i < prefixes && in.ok(); ++i) create->push_back(in.Text());
  for (const char* option : {"FILTER", "LANGUAGE_FIELD", "SCORE_FIELD", "PAYLOAD_FIELD"}) {
    if (in.Number() != 0) AddWords(create, {option, in.Text()});
  }
  AddWords(create, {"SCORE", in.Double(), "LANGUAGE", in.Choice(kRdbLanguages)});
  in.Skip(version >= kVersionWithIndexAll ? 1 : 0);
}

void SkipSynonyms(ModuleValueReader& in) {
  for (uint64_t terms = in.Number(); terms > 0 && in.ok(); --terms) {
    in.String();
    for (uint64_t groups = in.Number(); groups > 0 && in.ok(); --groups) in.String();
  }
}

void ReadIndex(uint64_t version, ModuleValueReader& in, RdbIndexes* indexes) {
  const std::string name = in.Text();
  const uint64_t flags = in.Number();
  IndexWords create = {"FT.CREATE", name}, schema = {"SCHEMA"};
  for (uint64_t fields = in.Number(); fields > 0 && in.ok(); --fields)
    ReadIndexField(version, in, &schema);
  ReadIndexRule(version, in, &create);
  if ((flags & kHasStopWords) != 0) {
    const uint64_t count = in.Number();
    AddWords(&create, {"STOPWORDS", std::to_string(count)});
    for (uint64_t i = 0; i < count && in.ok(); ++i) create.push_back(in.String());
  }
  if ((flags & kHasSynonyms) != 0) {
    SkipSynonyms(in);
    indexes->left_out.push_back("the synonyms of the search index " + Quoted(name));
  }
  const uint64_t timeout_ms = in.Number();
  if ((flags & kIsTemporary) != 0)
    AddWords(&create, {"TEMPORARY", std::to_string(timeout_ms / 1000)});
  AddWords(&create, schema);
  if (in.ok()) indexes->commands.push_back(std::move(create));
  for (uint64_t aliases = in.Number(); aliases > 0 && in.ok(); --aliases) {
    const std::string alias = in.Text();
    in.Charge(name.size());
    if (in.ok()) indexes->commands.push_back({"FT.ALIASUPDATE", alias, name});
  }
}

}  // namespace

RdbIndexes ParseIndexDefinitions(uint64_t version, RdbReader& in) {
  ModuleValueReader values(in);
  values.Skip(1);  // whether it comes before the keys
  uint64_t left = values.Number();
  if (left > 0 && (version < kIndexVersionMin || version > kIndexVersionMax)) values.Stop();
  RdbIndexes indexes;
  for (; left > 0 && values.ok(); --left) ReadIndex(version, values, &indexes);
  if (!values.ok())
    indexes.left_out.push_back(
        fmt::format("search indexes in a form that Kindred does not read (version {})", version));
  values.Stop();
  return indexes;
}

}  // namespace kindred
