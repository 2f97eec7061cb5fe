// The executable: subcommands and their options, and nothing else. The options of `kindred server`
// come from the one table of options (config/options.h).

#include <CLI/CLI.hpp>
#include <algorithm>
#include <ctime>
#include <filesystem>
#include <iostream>
#include <memory>
#include <string>
#include <string_view>
#include <system_error>
#include <utility>
#include <vector>

#include "backup/backup_commands.h"
#include "base/unsafe_defaults.h"
#include "config/server_flags.h"
#include "fmt/chrono.h"
#include "fmt/format.h"
#include "follow/live_import.h"
#include "follow/redis_url.h"
#include "import/import_file.h"
#include "mirror/live_export.h"
#include "process/build_commit.h"
#include "process/run_server.h"
#include "recover/recover.h"
#include "recover/salvage.h"
#include "server/command_families.h"
#include "session/server.h"
#include "system/hidden_arguments.h"
#include "system/privacy.h"
#include "system/resource_limits.h"
#include "tools/bash_completion.h"
#include "tools/change.h"
#include "tools/hot.h"
#include "tools/join.h"
#include "tools/local.h"
#include "tools/manual_page.h"
#include "tools/repair.h"
#include "tools/status.h"

namespace kindred {
namespace {

// What a value is called in the manual page; the shell's completion knows by it what to offer.
std::string ValueNameOf(const OptionRow& row) {
  switch (row.type) {
    case OptionType::kInteger:
      return "NUMBER";
    case OptionType::kBytes:
    case OptionType::kShare:
      return "SIZE";
    case OptionType::kBool:
      return "yes|no";
    case OptionType::kEnum:
      return row.values.empty() ? "TEXT" : std::string(row.values);
    case OptionType::kLevel:
      return "LEVEL";
    case OptionType::kEvents:
      return "FLAGS";
    case OptionType::kText:
    case OptionType::kPercentiles:
    case OptionType::kBufferLimits:
      break;
  }
  return row.name.ends_with("file") ? "FILE" : row.name.ends_with("dir") ? "DIR" : "TEXT";
}

// For the help, the manual page and the shell's completion. What follows `kindred server` is read
// as redis-server reads it, which CLI11 cannot (config/server_flags.h).
void DescribeServerOptions(CLI::App* app) {
  static std::string unused;
  app->add_option("file", unused, "A configuration file, in Kindred's or Redis's format")
      ->option_text("[FILE]")
      ->type_name("FILE");
  app->add_option("--config", unused, "The configuration file; command-line options override it")
      ->type_name("FILE");
  for (const OptionRow& row : OptionRows()) {
    std::string names = fmt::format("--{}", row.name);
    if (!row.alias.empty()) names += fmt::format(",--{}", row.alias);
    std::string text = row.default_text.empty() ? "" : fmt::format("[{}]", row.default_text);
    app->add_option(names, unused, std::string(row.doc))
        ->option_text(text)
        ->type_name(ValueNameOf(row))
        ->default_str(std::string(row.default_text))
        ->group(std::string(SectionTitle(row.section)));
  }
}

bool AsksForHelp(const std::vector<std::string>& words) {
  return std::any_of(words.begin(), words.end(),
                     [](const std::string& word) { return word == "--help" || word == "-h"; });
}

int Server(const std::vector<std::string>& words) {
  const auto flags = ParseServerFlags(words);
  const auto config = flags.ok() ? ConfigOf(*flags) : flags.status();
  absl::Status status = config.status();
  if (status.ok()) {
    const bool is_file = flags->config_file != "-";
    status = RunServer(*config, is_file ? flags->config_file : "", KINDRED_VERSION, kBuildCommit);
  }
  if (status.ok()) return 0;
  fmt::print(stderr, "kindred: {}\n", std::string(status.message()));
  return 1;
}

int CheckConfig(const std::string& file) {
  ServerFlags flags;
  flags.config_file = file;
  const auto config = ConfigOf(flags);
  if (!config.ok()) {
    fmt::print(stderr, "kindred: {}\n", std::string(config.status().message()));
    return 1;
  }
  if (const auto why = WhyNotServed(SessionCommandFamilies(), *config)) {
    fmt::print(stderr, "kindred: {}: {}\n", file, *why);
    return 1;
  }
  for (const UnsafeLine& line : config->UnsafeLines())
    fmt::print("Warning: {}.\n", UnsafeLineWarning(line.option, line.place));
  return 0;
}

CLI::App* AddCheckConfig(CLI::App* app, std::string* file) {
  CLI::App* check = app->add_subcommand(
      "check-config",
      "Check a configuration file, and name the lines that keep unsafe old defaults");
  check->add_option("file", *file, "A configuration file, in Kindred's or Redis's format")
      ->option_text("FILE")
      ->type_name("FILE")
      ->required();
  return check;
}

int Salvage(const std::string& dir) {
  const absl::Status status = RunSalvage(dir);
  if (status.ok()) return 0;
  fmt::print(stderr, "kindred: {}\n", std::string(status.message()));
  return 1;
}

// For every subcommand that connects to a node. The names are redis-cli's.
void AddConnectionOptions(CLI::App* app, std::string* user, TlsOptions* tls) {
  app->add_option("--user", *user,
                  "The ACL user to log in as; the password is read from REDISCLI_AUTH")
      ->option_text("NAME")
      ->type_name("NAME");
  CLI::Option* on = app->add_flag("--tls", tls->tls, "Connect with TLS");
  const auto add = [&](const std::string& name, std::string* value, const std::string& type,
                       const std::string& text) {
    app->add_option(name, *value, text)->option_text(type)->type_name(type)->needs(on);
  };
  add("--cacert", &tls->cacert, "FILE",
      "The CA that verifies the nodes' certificates (default: the system's CAs)");
  add("--cert", &tls->cert, "FILE", "The client certificate");
  add("--key", &tls->key, "FILE", "The client certificate's private key");
  add("--sni", &tls->sni, "HOST",
      "The name to send in the TLS handshake, and to expect in the certificates (default: the "
      "host)");
  app->add_flag("--insecure", tls->insecure, "Do not verify the nodes' certificates")->needs(on);
}

// The host in the address that the chosen subcommand was given; empty if there is none.
std::string TypedHost(const CLI::App& app) {
  for (const CLI::App* chosen : app.get_subcommands()) {
    const CLI::Option* option = chosen->get_option_no_throw("address");
    if (option == nullptr || option->empty()) continue;
    if (const auto address = ParseHostAndPort(option->results().front()); address.ok())
      return address->host;
  }
  return {};
}

// Of all subcommands that move data in or out.
void AddRateOption(CLI::App* app, uint64_t* bytes_per_s) {
  app->add_option("--rate", *bytes_per_s,
                  "Limit the transfer to this many bytes per second, such as 10mb")
      ->transform(CLI::AsSizeValue(false).description(""))
      ->check(CLI::Range(uint64_t{0}, uint64_t{1} << 50).description(""))
      ->option_text("BYTES")
      ->type_name("BYTES");
}

// `role` is "source" or "target".
void AddUrlTlsOptions(CLI::App* app, std::string_view role, const char* group, TlsOptions& tls) {
  for (const auto& [name, value] : {std::pair{"cacert", &tls.cacert},
                                    {"cert", &tls.cert},
                                    {"key", &tls.key},
                                    {"sni", &tls.sni}}) {
    const std::string type = value == &tls.sni ? "HOST" : "FILE";
    app->add_option(fmt::format("--{}-{}", role, name), *value,
                    fmt::format("Like --{}, for a rediss:// {}", name, role))
        ->option_text(type)
        ->type_name(type)
        ->group(group);
  }
  app->add_flag(fmt::format("--{}-insecure", role), tls.insecure,
                fmt::format("Like --insecure, for a rediss:// {}", role))
      ->group(group);
}

// For a command that was given a file: prints an error if it also has an option of `group`.
bool RefusesUrlOptions(const CLI::App& app, std::string_view role, const char* group) {
  for (const CLI::Option* option : app.get_options()) {
    if (option->get_group() != group || option->empty()) continue;
    fmt::print(stderr, "kindred: {} needs a {} that begins with redis:// or rediss://\n",
               option->get_name(), role);
    return true;
  }
  return false;
}

// Prints an error if what stands for a file or a URL is a HOST:PORT.
bool RefusesAddress(const std::string& path, std::string_view more = {}) {
  const std::string address = path.substr(path.rfind('@') + 1);  // without a password
  if (path.find('/') != std::string::npos || address.find(':') == std::string::npos ||
      !ParseHostAndPort(address).ok())
    return false;
  fmt::print(
      stderr,
      "kindred: a running server is named as redis://{0}, and a file of that name as ./{0}{1}\n",
      address, more);
  return true;
}

constexpr const char* kPauseWritersText =
    "At Ctrl-C, pause the source's writers, and leave them disconnected and refused";
constexpr const char* kLiveExportGroup = "To a running Redis, Redis Cluster or Kindred";

void AddLiveExportOptions(CLI::App* app, LiveExportOptions* options) {
  const auto flag = [app](const std::string& name, bool& value, const std::string& text) {
    app->add_flag(name, value, text)->group(kLiveExportGroup);
  };
  flag("--follow", options->follow,
       "Keep it up to date; stop the cluster's clients, then press Ctrl-C to finish");
  flag("--verify", options->verify,
       "Only compare both sides; with --follow, --replace or --update, after the copy");
  flag("--replace", options->replace, "Delete all its keys and functions first");
  flag("--update", options->update,
       "Keep what it has, and write or delete only the keys and functions that differ");
  flag("--pause-writers", options->pause_writers, kPauseWritersText);
  app->get_option("--update")->excludes("--replace");
  app->get_option("--pause-writers")->needs("--follow");
  app->add_flag("--skip-unknown", options->skip_unknown,
                "Finish without what the target, or the version of --redis, cannot hold");
  AddUrlTlsOptions(app, "target", kLiveExportGroup, options->target_tls);
}

int Export(const CLI::App& app, BackupOptions options, const TlsOptions& tls,
           LiveExportOptions live) {
  options.skip_unknown = live.skip_unknown;
  if (RefusesAddress(options.path, "; a node of the cluster comes first, and then the target"))
    return 1;
  if (!IsRedisUrl(options.path))
    return RefusesUrlOptions(app, "target", kLiveExportGroup) ? 1 : RunExport(options, tls);
  for (const char* name : {"--redis", "--backup", "--partial"}) {
    if (app.count(name) == 0) continue;
    fmt::print(stderr, "kindred: {} is only for an export to a file\n", name);
    return 1;
  }
  live.address = options.address;
  live.source = {options.user, tls};
  live.url = options.path;
  live.bytes_per_s = options.bytes_per_s;
  return RunLiveExport(live);
}

constexpr const char* kLiveImportGroup = "From a running Redis";

void AddLiveImportOptions(CLI::App* app, LiveImportOptions* options) {
  const auto flag = [app](const std::string& name, bool& value, const std::string& text) {
    app->add_flag(name, value, text)->group(kLiveImportGroup);
  };
  flag("--follow", options->follow,
       "Keep copying its new writes; stop its clients, then press Ctrl-C to finish");
  flag("--verify", options->verify,
       "Only compare both sides; with --follow, after the switch-over");
  flag("--replace", options->replace, "Let --follow delete all data in the cluster");
  flag("--finish", options->finish,
       "Finish an interrupted --follow whose source is gone, and keep what was copied");
  flag("--scan", options->scan,
       "Use SCAN and DUMP instead of PSYNC; exact only if nobody writes meanwhile");
  flag("--pause-writers", options->pause_writers, kPauseWritersText);
  app->get_option("--replace")->needs("--follow");
  app->get_option("--pause-writers")->needs("--follow");
  AddUrlTlsOptions(app, "source", kLiveImportGroup, options->source_tls);
}

int Import(const CLI::App& app, const LiveImportOptions& options) {
  if (IsRedisUrl(options.source)) return RunLiveImport(options);
  if (std::error_code error;
      !std::filesystem::exists(options.source, error) &&
      RefusesAddress(options.source, "; the source comes first, and then a node of the cluster"))
    return 1;
  if (RefusesUrlOptions(app, "source", kLiveImportGroup)) return 1;
  return RunImportFile(options, options.target_tls);
}

CLI::App* AddImport(CLI::App* app, LiveImportOptions* options) {
  CLI::App* command = app->add_subcommand("import", "Import data from Redis into a cluster");
  command
      ->add_option("source", options->source,
                   "An RDB file or an AOF (plain or gzip; - is standard input), an AOF's folder, "
                   "any of these as s3://BUCKET/PATH, or redis[s]://[[USER]:PASSWORD@]HOST[:PORT]")
      ->option_text("FILE|URL")
      ->type_name("FILE")
      ->required();
  command->add_option("address", options->address, "The standalone port of any node")
      ->option_text("HOST:PORT")
      ->type_name("HOST:PORT")
      ->required();
  command->add_flag("--skip-unknown", options->skip_unknown,
                    "List and leave out the keys and commands that Kindred lacks or rejects");
  command->add_flag("--suspend-expiry", options->suspend_expiry,
                    "Replay an AOF although the cluster's other keys do not expire meanwhile");
  AddRateOption(command, &options->bytes_per_s);
  AddConnectionOptions(command, &options->user, &options->target_tls);
  AddLiveImportOptions(command, options);
  return command;
}

// The subcommands that redistribute a cluster's data, and their arguments.
struct Changes {
  struct Each {
    CLI::App* app;
    std::string address;
    std::vector<std::string> words;  // the first one is its name
    std::vector<std::string> more;   // words
    bool only_plans = false;
    bool is_forced = false;
  };
  std::vector<std::unique_ptr<Each>> all;

  void Add(CLI::App* app, const std::string& name, const std::string& text,
           const std::vector<std::pair<std::string, std::string>>& arguments,
           ConnectionOptions* connection) {
    Each& each = *all.emplace_back(std::make_unique<Each>());
    each.app = app->add_subcommand(name, text);
    each.app->add_option("address", each.address, "Any client port of any node")
        ->option_text("HOST:PORT")
        ->type_name("HOST:PORT")
        ->required();
    each.words.resize(arguments.size() + 1);
    each.words[0] = name;
    for (size_t i = 0; i < arguments.size(); ++i) {
      const auto& [argument, what] = arguments[i];
      each.app->add_option(argument, each.words[i + 1], what)->type_name("TEXT")->required();
    }
    each.app->add_flag("--plan", each.only_plans, "Show what would move, and change nothing");
    AddConnectionOptions(each.app, &connection->user, &connection->tls);
  }
};

Changes AddChanges(CLI::App* app, ConnectionOptions* connection) {
  const std::pair<std::string, std::string> node = {"node", "The node's id, or a prefix of it"};
  Changes changes;
  changes.Add(app, "leave", "Move a node's data to the others, and remove it from the cluster",
              {node}, connection);
  Changes::Each& leave = *changes.all.back();
  leave.app->add_option("more", leave.more, "Further nodes that leave in the same change")
      ->type_name("TEXT");
  leave.app->add_flag("--force", leave.is_forced, "Also if fewer nodes than replicas would remain");
  changes.Add(app, "give-up", "Treat a dead node's disk as lost, so that tombstones are collected",
              {node}, connection);
  changes.Add(
      app, "weight", "Change a node's share of the data",
      {node, {"weight", "The new weight, 1 to 1000000; a node's share is proportional to it"}},
      connection);
  changes.Add(app, "zone", "Set a node's zone; the replicas of a key are spread over the zones",
              {node, {"zone", "The zone's name"}}, connection);
  changes.Add(app, "primary-zone", "Keep the primaries of all keys in one zone while it is up",
              {{"zone", "The zone's name; empty for none"}}, connection);
  changes.Add(app, "replicas", "Set the number of replicas of each key", {{"number", "1 to 7"}},
              connection);
  changes.Add(app, "rebalance", "Redistribute the data according to the nodes' weights", {},
              connection);
  changes.Add(app, "cancel", "Undo the join, leave or other change whose data is moving", {},
              connection);
  return changes;
}

CLI::App* AddRecover(CLI::App* app, RecoverOptions* options, ConnectionOptions* connection) {
  CLI::App* recover = app->add_subcommand(
      "recover", "Show what is lost with a majority; with --force, go on without the lost nodes");
  recover->add_option("address", options->address, "Any client port of a surviving node")
      ->option_text("HOST:PORT")
      ->type_name("HOST:PORT")
      ->required();
  CLI::Option* force =
      recover->add_flag("--force", options->forces, "Give up the unreachable nodes for good");
  recover
      ->add_option("nodes", options->nodes,
                   "With --force: do nothing unless just these nodes are unreachable")
      ->option_text("NODE ...")
      ->type_name("NODE")
      ->needs(force);
  recover
      ->add_flag("--keep-old", options->keeps_old,
                 "Accept nodes whose data has gone back in time; deleted keys may return")
      ->excludes(force);
  AddConnectionOptions(recover, &connection->user, &connection->tls);
  return recover;
}

CLI::App* AddFinalize(CLI::App* app, std::string* address, ConnectionOptions* connection) {
  CLI::App* finalize = app->add_subcommand(
      "finalize", "Finalize an upgrade: enable new data formats, and end the way back");
  finalize->add_option("address", *address, "Any client port of any node")
      ->option_text("HOST:PORT")
      ->type_name("HOST:PORT")
      ->required();
  AddConnectionOptions(finalize, &connection->user, &connection->tls);
  return finalize;
}

// The subcommands that bring a node into a cluster.
struct Joins {
  CLI::App* join;
  CLI::App* replace;
};

Joins AddJoins(CLI::App* app, JoinOptions* options, ConnectionOptions* connection) {
  const auto add = [&](const std::string& name, const std::string& text, bool replaces) {
    CLI::App* joins = app->add_subcommand(name, text);
    const auto argument = [&](const std::string& what, std::string* value, const std::string& type,
                              const std::string& description) {
      joins->add_option(what, *value, description)->option_text(type)->type_name(type)->required();
    };
    argument("address", &options->address, "HOST:PORT",
             "Any client port of the new node, which must be empty and in no cluster");
    if (replaces) argument("node", &options->gone, "NODE", "The lost node's id, or a prefix of it");
    argument("member", &options->member, "HOST:PORT", "Any port of any node of the cluster");
    AddConnectionOptions(joins, &connection->user, &connection->tls);
    return joins;
  };
  return {add("join", "Add a running, empty node to a cluster", false),
          add("replace", "Replace a permanently lost node with a running, empty one", true)};
}

// The subcommands that take data out of a cluster, and put it back.
struct Backups {
  CLI::App* backup;
  CLI::App* restore;
  CLI::App* rdb;
};

void AddRestoreOptions(CLI::App* restore, BackupOptions* options) {
  CLI::Option* db =
      restore
          ->add_option_function<int>(
              "--db", [options](int number) { options->selection.db = number; },
              "Restore only the keys of this database, also into a cluster that is in use")
          ->check(CLI::Range(0, 15).description(""))
          ->option_text("N")
          ->type_name("N");
  CLI::Option* match =
      restore
          ->add_option_function<std::string>(
              "--match",
              [options](const std::string& text) { options->selection.patterns.push_back(text); },
              "Restore only the keys that match, also into a cluster that is in use; may be "
              "repeated")
          ->trigger_on_parse()  // As a list, CLI11 would take the brackets off [ab].
          ->option_text("PATTERN")
          ->type_name("PATTERN");
  restore->add_flag("--replace", options->replaces_keys,
                    "With --db or --match, replace existing keys instead of keeping them");
  restore
      ->add_flag("--replace-users", options->replaces_users,
                 "Replace existing users and their passwords with those of the backup")
      ->excludes(db, match);
}

Backups AddBackups(CLI::App* app, BackupOptions* options, TlsOptions* tls) {
  const auto argument = [](CLI::App* command, const std::string& name, std::string* value,
                           const std::string& type, const std::string& text) {
    return command->add_option(name, *value, text)->option_text(type)->type_name(type)->required();
  };
  CLI::App* backup = app->add_subcommand(
      "backup",
      "Back up a running cluster into a folder or S3; later backups there are incremental");
  argument(backup, "address", &options->address, "HOST:PORT",
           "Any client port of any node; --list needs none, and without it --verify only checks "
           "the folder");
  const CLI::Option* dir = argument(backup, "dir", &options->path, "DIR",
                                    "The folder, or s3://BUCKET/PREFIX with the AWS_* variables")
                               ->required(false);
  backup->callback([dir, options] {
    if (dir->empty()) options->path.swap(options->address);
  });
  backup->add_flag("--full", options->is_full, "Take a full backup instead of an incremental one");
  backup->add_flag(
      "--take-over", options->takes_over,
      "Continue the backups of another cluster in this folder; --keep then removes them");
  backup->add_flag("--verify", options->verifies, "Read all backups in the folder, and check them");
  backup
      ->add_option("--keep", options->keep,
                   "Then remove all backups but the latest N and those that they build on")
      ->check(CLI::Range(1, 999'999).description(""))
      ->option_text("N")
      ->type_name("N");
  backup->add_flag("--list", options->lists, "Only list the folder's backups, without reading them")
      ->excludes("--full", "--take-over", "--verify", "--keep");

  CLI::App* restore = app->add_subcommand(
      "restore", "Restore a backup into an empty cluster, or some keys into any");
  argument(restore, "dir", &options->path, "DIR", "The backup folder, or s3://BUCKET/PREFIX");
  argument(restore, "address", &options->address, "HOST:PORT", "The standalone port of any node");
  AddRestoreOptions(restore, options);

  CLI::App* rdb = app->add_subcommand(
      "export", "Write all keys and functions into an RDB file or a running Redis");
  argument(rdb, "source", &options->address, "HOST:PORT",
           "Any client port of any node, a backup folder, or s3://BUCKET/PREFIX");
  argument(rdb, "file", &options->path, "FILE",
           "The RDB file, s3://BUCKET/PATH, or redis[s]://[[USER]:PASSWORD@]HOST[:PORT]")
      ->option_text("FILE|URL");
  rdb->add_option(
         "--redis", options->redis_version,
         "The oldest Redis that has to load it; by default, the oldest that can hold the data")
      ->check(CLI::IsMember({"7.0", "7.4", "8.8"}).description(""))
      ->type_name("7.0|7.4|8.8");

  for (CLI::App* reads : {restore, rdb}) {
    reads
        ->add_option("--backup", options->number,
                     "The number of the backup to read (default: the latest)")
        ->check(CLI::Range(1, 999'999).description(""))
        ->option_text("NUMBER")
        ->type_name("NUMBER");
  }
  for (CLI::App* takes : {backup, rdb}) {
    takes->add_flag("--partial", options->is_partial,
                    "Take what can be reached, also without a majority, and say what it may lack");
  }
  for (CLI::App* each : {backup, restore, rdb}) {
    AddRateOption(each, &options->bytes_per_s);
    AddConnectionOptions(each, &options->user, tls);
  }
  return {backup, restore, rdb};
}

// What an installation has beside the program, made by the build. Hidden from --help.
struct Described {
  CLI::App* manual;
  CLI::App* completion;
};

Described AddDescribed(CLI::App* app) {
  return {app->add_subcommand("manual", "Write the manual page")->group(""),
          app->add_subcommand("completion", "Write the completion for bash")->group("")};
}

std::string Today() { return fmt::format("{:%Y-%m-%d}", fmt::gmtime(std::time(nullptr))); }

int Main(int argc, char** argv) {
  ForbidCoreDumps();
  const std::vector<std::string> words(argv + std::min(argc, 2), argv + argc);
  if (argc > 1 && std::string_view(argv[1]) == "server" && !AsksForHelp(words)) {
    HidePasswords(argc, argv);
    return Server(words);
  }
  CLI::App app("Kindred: a clustered key-value server that speaks the Redis protocol");
  app.set_version_flag("--version",
                       fmt::format("kindred {} (commit {})", KINDRED_VERSION, kBuildCommit));
  app.require_subcommand(0, 1);
  app.failure_message([argc, argv](const CLI::App*, const CLI::Error& error) {
    return fmt::format("kindred: {}; see --help\n", HidePasswordsIn(error.what(), argc, argv));
  });

  CLI::App* server = app.add_subcommand("server", "Run one node");
  DescribeServerOptions(server);

  LocalOptions local_options;
  CLI::App* local = app.add_subcommand(
      "local", "Run a cluster on this machine; other options are passed to every node");
  local->add_option("--nodes", local_options.nodes, "The number of nodes")->capture_default_str();
  local
      ->add_option("--port", local_options.port,
                   "Standalone port of the first node; the others use the next ports")
      ->capture_default_str();
  local
      ->add_option("--tls-port", local_options.tls_port,
                   "TLS standalone port of the first node; 0 means none")
      ->capture_default_str();
  local
      ->add_option("--tls-cluster-port", local_options.tls_cluster_port,
                   "TLS cluster port of the first node; 0 means none")
      ->capture_default_str();
  local
      ->add_option("--sentinel-port", local_options.sentinel_port,
                   "Sentinel port of the first node; 0 means none")
      ->capture_default_str();
  local->add_option("--dir", local_options.dir, "The directory for the nodes' data and logs")
      ->capture_default_str();
  local->allow_extras();

  std::string address;
  CLI::App* status = app.add_subcommand("status", "Show the nodes of a cluster");
  status->add_option("address", address, "Any client port of any node")
      ->option_text("HOST:PORT")
      ->type_name("HOST:PORT")
      ->required();
  bool as_json = false;
  status->add_flag("--json", as_json, "Print JSON, with each node's version and commit");
  ConnectionOptions connection;
  AddConnectionOptions(status, &connection.user, &connection.tls);

  size_t hot_keys = 10;
  CLI::App* hot = app.add_subcommand("hot", "Show the keys that a cluster's clients use most");
  hot->add_option("address", address, "Any client port of any node")
      ->option_text("HOST:PORT")
      ->type_name("HOST:PORT")
      ->required();
  hot->add_option("--count", hot_keys, "The number of keys to show")
      ->check(CLI::Range(1, 1000))
      ->capture_default_str();
  AddConnectionOptions(hot, &connection.user, &connection.tls);

  CLI::App* repair = app.add_subcommand(
      "repair", "Compare a node's data with the other replicas, and repair differences");
  repair->add_option("address", address, "Any client port of the node")
      ->option_text("HOST:PORT")
      ->type_name("HOST:PORT")
      ->required();
  bool is_deep = false;
  repair->add_flag("--deep", is_deep,
                   "First read all files and records of the node, to find damage");
  AddConnectionOptions(repair, &connection.user, &connection.tls);

  std::string damaged_dir;
  CLI::App* salvage = app.add_subcommand(
      "salvage",
      "Recover the intact writes from a stopped node's damaged write-ahead log or value log");
  salvage->add_option("dir", damaged_dir, "The node's data directory")
      ->option_text("DIR")
      ->type_name("DIR")
      ->required();

  LiveImportOptions import_options;
  CLI::App* imports = AddImport(&app, &import_options);

  BackupOptions backup_options;
  const Backups backups = AddBackups(&app, &backup_options, &connection.tls);
  LiveExportOptions export_options;
  AddLiveExportOptions(backups.rdb, &export_options);
  JoinOptions join_options;
  const Joins joins = AddJoins(&app, &join_options, &connection);
  const Changes changes = AddChanges(&app, &connection);
  RecoverOptions recover_options;
  CLI::App* recover = AddRecover(&app, &recover_options, &connection);
  CLI::App* finalize = AddFinalize(&app, &address, &connection);
  std::string config_file;
  CLI::App* check_config = AddCheckConfig(&app, &config_file);
  const Described described = AddDescribed(&app);

  try {
    app.parse(argc, argv);
  } catch (const CLI::ParseError& error) {
    return app.exit(error) == 0 ? 0 : 1;  // CLI11 has a code for each kind of mistake.
  }
  HidePasswords(argc, argv);
  connection.tls.typed_host = TypedHost(app);
  if (*local) {
    local_options.program = argv[0];
    local_options.cores = static_cast<int>(UsableCores());
    local_options.server_options = local->remaining();
    return RunLocal(local_options);
  }
  if (*backups.backup) return RunBackup(backup_options, connection.tls);
  if (*backups.restore) return RunRestore(backup_options, connection.tls);
  if (*backups.rdb) return Export(*backups.rdb, backup_options, connection.tls, export_options);
  if (*status) return RunStatus(address, as_json, connection);
  if (*hot) return RunHot(address, hot_keys, connection);
  if (*repair) return RunRepair(address, is_deep, connection);
  if (*recover) return RunRecover(recover_options, connection);
  if (*finalize) return RunFinalize(address, connection);
  if (*imports) return Import(*imports, import_options);
  if (*check_config) return CheckConfig(config_file);
  if (*salvage) return Salvage(damaged_dir);
  if (*joins.join || *joins.replace) return RunJoin(join_options, connection);
  for (const auto& change : changes.all) {
    if (!*change->app) continue;
    change->words.insert(change->words.end(), change->more.begin(), change->more.end());
    if (change->is_forced) change->words.emplace_back("FORCE");
    return RunChange(change->address, change->words, change->only_plans, connection);
  }
  if (*described.manual || *described.completion) {
    app.name("kindred");
    std::cout << (*described.manual ? ManualPage(app, KINDRED_VERSION, Today())
                                    : BashCompletion(app, {{"local", "server"}}));
    return 0;
  }
  std::cout << app.help();
  return 0;
}

}  // namespace
}  // namespace kindred

int main(int argc, char** argv) { return kindred::Main(argc, argv); }
