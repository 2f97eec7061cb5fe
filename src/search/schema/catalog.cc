#include "schema/catalog.h"

#include <algorithm>
#include <cstddef>
#include <utility>

#include "base/bytes.h"
#include "schema/argument_reader.h"
#include "schema/definition_parser.h"
#include "schema/search_limits.h"
#include "tree/tree_stop.h"

namespace kindred::search {

std::optional<Catalog> Catalog::Decode(std::string_view bytes) try {
  Catalog catalog;
  if (bytes.empty()) return catalog;
  if (bytes.size() > kCatalogBytesMax) return std::nullopt;
  ByteReader in(bytes);
  for (uint64_t indexes = in.Varint(); indexes > 0; --indexes) {
    const uint64_t id = in.Varint(), revision = in.Varint();
    in.U8();
    std::vector<std::string_view> args;
    for (uint64_t count = in.Varint(); count > 0 && in.ok(); --count) args.push_back(in.Bytes());
    IndexDefinition index = ParseDefinition(args);
    index.id = id;
    index.revision = revision;
    catalog.Add(std::move(index));
  }
  for (uint64_t aliases = in.Varint(); aliases > 0 && in.ok(); --aliases) {
    const std::string_view alias = in.Bytes();
    catalog.SetAlias(alias, in.Bytes(), /*may_exist=*/false);
  }
  if (!in.AtEnd()) return std::nullopt;
  return catalog;
} catch (const CommandError&) {
  return std::nullopt;
}

std::string Catalog::Encode() const {
  std::string bytes;
  ByteWriter out(&bytes);
  out.Varint(indexes_.size());
  for (const Definition& index : indexes_) {
    out.Varint(index->id);
    out.Varint(index->revision);
    out.U8(0);
    out.Varint(index->command.size());
    for (const std::string& argument : index->command) out.Bytes(argument);
  }
  out.Varint(aliases_.size());
  for (const auto& [alias, name] : aliases_) {
    out.Bytes(alias);
    out.Bytes(name);
  }
  return bytes;
}

absl::Status Catalog::Apply(std::span<const std::string_view> args, uint64_t new_id) try {
  size_t bytes = 0;
  for (const std::string_view argument : args) bytes += 1 + argument.size();
  CheckLimit(bytes, kCatalogBytesMax, "bytes of index definitions");

  Catalog next = *this;
  ArgumentReader in(args);
  if (in.Skip("FT.CREATE")) {
    IndexDefinition index = ParseDefinition(args);
    index.id = new_id;
    next.Add(std::move(index));
  } else if (in.Skip("FT.ALTER")) {
    next.Alter(in.rest());
  } else if (in.Skip("FT.DROPINDEX")) {
    next.Drop(in.rest());
  } else if (args.size() == 3 && in.Skip("FT.ALIASADD")) {
    next.SetAlias(args[1], args[2], /*may_exist=*/false);
  } else if (args.size() == 3 && in.Skip("FT.ALIASUPDATE")) {
    next.SetAlias(args[1], args[2], /*may_exist=*/true);
  } else if (args.size() == 2 && in.Skip("FT.ALIASDEL")) {
    if (next.aliases_.erase(std::string(args[1])) == 0) Fail("Alias does not exist");
  } else {
    Fail("ERR syntax error");
  }
  CheckLimit(next.Encode().size(), kCatalogBytesMax, "bytes of index definitions");
  *this = std::move(next);
  return absl::OkStatus();
} catch (const CommandError& error) {
  return absl::InvalidArgumentError(error.text);
}

absl::StatusOr<Catalog::Definition> Catalog::Find(std::string_view name_or_alias) const {
  const auto alias = aliases_.find(name_or_alias);
  const std::string_view name = alias == aliases_.end() ? name_or_alias : alias->second;
  for (const Definition& index : indexes_) {
    if (index->name == name) return index;
  }
  // Redis OM compares the whole text.
  return absl::NotFoundError("Unknown index name");
}

Catalog::Definition Catalog::FindById(uint64_t id) const {
  const auto index = std::ranges::find(indexes_, id, &IndexDefinition::id);
  return index == indexes_.end() ? nullptr : *index;
}

bool Catalog::Covers(std::string_view key) const {
  return std::ranges::any_of(indexes_, [&](const Definition& index) { return index->Covers(key); });
}

Catalog::Definition Catalog::Require(std::string_view name_or_alias) const {
  const absl::StatusOr<Definition> index = Find(name_or_alias);
  if (!index.ok()) Fail(std::string(index.status().message()));
  return *index;
}

void Catalog::Add(IndexDefinition index) {
  if (aliases_.contains(index.name)) Fail("Index already exists: the name is an alias");
  if (Find(index.name).ok() || FindById(index.id) != nullptr) Fail("Index already exists");
  indexes_.push_back(std::make_shared<const IndexDefinition>(std::move(index)));
  CheckLimit(indexes_.size(), kIndexesMax, "indexes");
}

void Catalog::Alter(std::span<const std::string_view> args) {
  ArgumentReader in(args);
  const Definition old = Require(in.Text("FT.ALTER"));
  in.RefuseUnsupported({"SKIPINITIALSCAN"});
  if (!in.Skip("SCHEMA") || !in.Skip("ADD")) Fail("ERR FT.ALTER needs SCHEMA ADD");

  // Alone first, so that none of the arguments can be an option of the last old field.
  std::vector<std::string_view> command = {"FT.CREATE", old->name, "ON", NameOf(old->type),
                                           "SCHEMA"};
  command.insert(command.end(), in.rest().begin(), in.rest().end());
  const std::string first_identifier = ParseDefinition(command).fields[0].identifier;

  command.assign(old->command.begin(), old->command.end());
  command.insert(command.end(), in.rest().begin(), in.rest().end());
  auto index = std::make_shared<IndexDefinition>(ParseDefinition(command));
  if (index->fields.size() == old->fields.size() ||
      index->fields[old->fields.size()].identifier != first_identifier)
    FailAbout("ERR `{}` is an option, and cannot be a field", first_identifier);
  index->id = old->id;
  index->revision = old->revision + 1;
  *std::ranges::find(indexes_, old) = std::move(index);
}

void Catalog::Drop(std::span<const std::string_view> args) {
  ArgumentReader in(args);
  const Definition index = Require(in.Text("FT.DROPINDEX"));
  // redis-py sends an empty argument in place of DD.
  if (!in.Skip("DD")) in.Skip("");
  in.ExpectEnd();
  std::erase(indexes_, index);
  std::erase_if(aliases_, [&](const auto& alias) { return alias.second == index->name; });
}

void Catalog::SetAlias(std::string_view alias, std::string_view name, bool may_exist) {
  if (Require(name)->name != name) Fail("Unknown index name (or name is an alias itself)");
  if (aliases_.contains(alias)) {
    if (!may_exist) Fail("Alias already exists");
  } else if (Find(alias).ok()) {
    Fail("Alias conflicts with an existing index name");
  }
  aliases_[std::string(alias)] = name;
  CheckLimit(aliases_.size(), kAliasesMax, "aliases");
}

}  // namespace kindred::search
