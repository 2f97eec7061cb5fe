#include "server/client_filters.h"

#include <algorithm>
#include <map>
#include <set>
#include <string>

#include "absl/strings/ascii.h"
#include "base/number.h"
#include "clients/session_errors.h"
#include "command/handler_tools.h"
#include "fmt/format.h"
#include "resp/errors.h"
#include "session/server.h"

namespace kindred {
namespace {

using ClientTest = ClientFilter::Test;
using ParsedTest = absl::StatusOr<ClientTest>;

constexpr std::string_view kClientFlagLetters = "AbBcdeiIMNOPrRStTuUx";

absl::Status BadFilter(std::string_view error) {
  return absl::InvalidArgumentError(std::string(error));
}

std::string_view HostOfClient(std::string_view address) {
  const std::string_view host = address.substr(0, address.rfind(':'));
  return host.starts_with('[') ? host.substr(1, host.size() - 2) : host;
}

ParsedTest TextTest(std::string_view name, std::string wanted) {
  using Field = std::string_view (*)(const Client&, const ClientWords&);
  using Text = std::string_view;
  constexpr std::pair<std::string_view, Field> kFields[] = {
      {"addr", [](const Client& client, const ClientWords&) -> Text { return client.address; }},
      {"laddr",
       [](const Client& client, const ClientWords&) -> Text { return client.local_address; }},
      {"ip", [](const Client& client, const ClientWords&) { return HostOfClient(client.address); }},
      {"user", [](const Client&, const ClientWords& words) -> Text { return words.user; }},
      {"name", [](const Client&, const ClientWords& words) -> Text { return words.name; }},
      {"lib-name",
       [](const Client&, const ClientWords& words) -> Text { return words.library_name; }},
      {"lib-ver",
       [](const Client&, const ClientWords& words) -> Text { return words.library_version; }}};
  for (const auto& [its_name, its_field] : kFields) {
    if (its_name != name) continue;
    return [field = its_field, wanted = std::move(wanted)](const auto&... client) {
      return field(client...) == wanted;
    };
  }
  return BadFilter(kSyntax);
}

ParsedTest AgeTest(std::string_view name, std::string_view value, uint64_t now_ms) {
  const std::optional<int64_t> seconds = ParseInt64(value);
  if (!seconds) return BadFilter(fmt::format("ERR {} is not an integer or out of range", name));
  if (*seconds < 1) return BadFilter(fmt::format("ERR {} should be greater than 0", name));
  return [is_idle = name == "idle", least = static_cast<uint64_t>(*seconds), now_ms](
             const Client& client, const ClientWords&) {
    const uint64_t since_ms = is_idle ? client.active_ms.load() : client.connected_ms;
    return (now_ms - std::min(now_ms, since_ms)) / 1000 >= least;
  };
}

ParsedTest DatabaseTest(std::string_view value) {
  const std::optional<int64_t> db = ParseInt64(value);
  if (!db) return BadFilter("ERR DB is not an integer or out of range");
  if (*db < 0 || *db >= int64_t{kDatabases})
    return BadFilter(fmt::format("ERR DB number should be between 0 and {}", kDatabases - 1));
  return [db](const Client& client, const ClientWords&) { return client.db == *db; };
}

ParsedTest LettersTest(std::string_view name, std::string_view value) {
  const bool is_capa = name == "capa";
  if (value.find_first_not_of(is_capa ? "r" : kClientFlagLetters) != std::string_view::npos)
    return BadFilter(fmt::format("ERR Unknown {} found in the provided filter: {}", name, value));
  return [is_capa, wanted = std::set(value.begin(), value.end())](const Client& client,
                                                                  const ClientWords& words) {
    const std::string letters = !is_capa ? FlagsOf(client) : words.follows_redirects ? "r" : "";
    return std::ranges::all_of(wanted,
                               [&](char c) { return letters.find(c) != std::string::npos; });
  };
}

// It takes all the numbers with which `values` begin.
ParsedTest IdTest(Args* values) {
  std::set<uint64_t> ids;
  for (; !values->empty(); *values = values->subspan(1)) {
    const std::optional<int64_t> id = ParseInt64(values->front());
    if (!id && !ids.empty()) break;
    if (id.value_or(0) < 1) return BadFilter(kClientIdTooSmall);
    ids.insert(static_cast<uint64_t>(id.value_or(0)));
  }
  return [ids](const Client& client, const ClientWords&) { return ids.contains(client.id); };
}

// Takes its values from the front of `values`.
ParsedTest ParseClientTest(Server& server, std::string_view name, Args* values, uint64_t now_ms) {
  if (name == "id") return IdTest(values);
  const std::string_view value = values->front();
  *values = values->subspan(1);
  if (name == "maxage" || name == "idle") return AgeTest(name, value, now_ms);
  if (name == "db") return DatabaseTest(value);
  if (name == "flags" || name == "capa") return LettersTest(name, value);
  if (name == "type") {
    const std::optional<ClientType> type = ParseClientType(value);
    if (!type) return BadFilter(UnknownClientType(value));
    return [type](const Client& client, const ClientWords&) { return client.type() == type; };
  }
  if (name == "user" && server.acl().Now().users->Find(value) == nullptr)
    return BadFilter(NoSuchUser(value));
  return TextTest(name, std::string(value));
}

void NoteNamedClients(std::string_view name, Args values, ParsedClientFilter* parsed) {
  if (name == "addr") parsed->address = values.front();
  if (name == "user" || name == "name") parsed->has_user_or_name = true;
  if (name != "id") return;
  for (const std::string_view id : values)
    parsed->ids.insert(static_cast<uint64_t>(ParseInt64(id).value_or(0)));
}

}  // namespace

// Of a filter that is named twice, the last one counts.
absl::StatusOr<ParsedClientFilter> ParseClientFilter(Server& server, Args words, uint64_t me,
                                                     bool skips_me, uint64_t now_ms) {
  ParsedClientFilter parsed;
  std::map<std::string, ClientTest> tests;
  while (!words.empty()) {
    const std::string name = absl::AsciiStrToLower(std::string(words[0]));
    words = words.subspan(1);
    if (words.empty() || name == "not-maxage" || name == "not-idle") return BadFilter(kSyntax);
    if (name == "skipme" && (SameWord(words[0], "yes") || SameWord(words[0], "no"))) {
      skips_me = SameWord(words[0], "yes");
      words = words.subspan(1);
      continue;
    }
    const bool is_negated = name.starts_with("not-");
    const Args values = words;
    ParsedTest test = ParseClientTest(server, name.substr(is_negated ? 4 : 0), &words, now_ms);
    if (!test.ok()) return test.status();
    NoteNamedClients(name, values.first(values.size() - words.size()), &parsed);
    tests[name] = is_negated ? std::not_fn(*std::move(test)) : *std::move(test);
  }
  ClientFilter& filter = parsed.filter;
  for (auto& [name, test] : tests) filter.tests.push_back(std::move(test));
  if (skips_me) {
    filter.tests.emplace_back([me](const Client& client, const auto&) { return client.id != me; });
  }
  return parsed;
}

bool NamesRemoteClients(const ParsedClientFilter& parsed, Server& server, Face face) {
  const Clients& clients = server.clients();
  if (!parsed.ids.empty())
    return !std::ranges::all_of(parsed.ids, [&](uint64_t id) { return clients.Has(id); });
  if (face != Face::kPlain) return false;
  if (!parsed.address.has_value()) return parsed.has_user_or_name;
  // One source port can serve connections to several nodes, and Unix sockets have no ports.
  return !parsed.address->starts_with('/') && !clients.HasAddress(*parsed.address);
}

}  // namespace kindred
