// The executable: subcommands and their options, and nothing else. The options of `kindred server`
// come from the one table of options (config/options.h).

#include <CLI/CLI.hpp>
#include <algorithm>
#include <ctime>
#include <iostream>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "backup/backup_commands.h"
#include "config/server_flags.h"
#include "fmt/chrono.h"
#include "fmt/format.h"
#include "follow/live_import.h"
#include "follow/redis_url.h"
#include "import/import_file.h"
#include "process/run_server.h"
#include "process/salvage.h"
#include "system/hidden_arguments.h"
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
    case OptionType::kText:
    case OptionType::kPercentiles:
    case OptionType::kEvents:
      return "LETTERS";
    case OptionType::kBufferLimits:
      break;
  }
  return row.name.ends_with("file") ? "FILE" : row.name.ends_with("dir") ? "DIR" : "TEXT";
}

// For the help, the manual page and the shell's completion. What follows `kindred server` is read
// as redis-server reads it, which CLI11 cannot (config/server_flags.h).
void DescribeServerOptions(CLI::App* app) {
  static std::string unused;
  app->add_option("file", unused, "A file with options, in the format of Kindred or of Redis")
      ->option_text("[FILE]")
      ->type_name("FILE");
  app->add_option("--config", unused,
                  "The same; those on the command line come after it, in the order given")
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
    status = RunServer(*config, is_file ? flags->config_file : "", KINDRED_VERSION);
  }
  if (status.ok()) return 0;
  fmt::print(stderr, "kindred: {}\n", std::string(status.message()));
  return 1;
}

int Salvage(const std::string& dir) {
  const absl::Status status = RunSalvage(dir);
  if (status.ok()) return 0;
  fmt::print(stderr, "kindred: {}\n", std::string(status.message()));
  return 1;
}

// In the form of all our refusals.
std::string Refusal(const CLI::App*, const CLI::Error& error) {
  return fmt::format("kindred: {}; --help says more\n", error.what());
}

// By redis-cli's names.
void AddTlsOptions(CLI::App* app, TlsOptions* tls) {
  CLI::Option* on = app->add_flag("--tls", tls->tls, "That port speaks TLS");
  const auto add = [&](const std::string& name, std::string* value, const std::string& type,
                       const std::string& text) {
    app->add_option(name, *value, text)->option_text(type)->type_name(type)->needs(on);
  };
  add("--cacert", &tls->cacert, "FILE", "The CA of the nodes' certificates; else the system's CAs");
  add("--cert", &tls->cert, "FILE", "The certificate to show to the nodes");
  add("--key", &tls->key, "FILE", "The key of that certificate");
  add("--sni", &tls->sni, "HOST", "The name of the server to ask for");
  app->add_flag("--insecure", tls->insecure, "Any certificate of the nodes will do")->needs(on);
}

// Of all subcommands that move data in or out.
void AddTransferOptions(CLI::App* app, std::string* user, uint64_t* bytes_per_s) {
  app->add_option("--user", *user, "The cluster's user whose password is in REDISCLI_AUTH");
  app->add_option("--rate", *bytes_per_s, "At most so many bytes per second, such as 10mb")
      ->transform(CLI::AsSizeValue(false).description(""))
      ->check(CLI::Range(uint64_t{0}, uint64_t{1} << 50).description(""))
      ->option_text("BYTES")
      ->type_name("BYTES");
}

constexpr const char* kLiveImportGroup = "From a running Redis";

void AddLiveImportOptions(CLI::App* app, LiveImportOptions* options) {
  const auto flag = [app](const std::string& name, bool& value, const std::string& text) {
    app->add_flag(name, value, text)->group(kLiveImportGroup);
  };
  flag("--follow", options->follow,
       "Keep applying its writes; Ctrl-C switches over once they stop");
  flag("--verify", options->verify,
       "Only compare both sides; with --follow, after the switch-over");
  flag("--replace", options->replace, "Let --follow delete all that the cluster holds");
  flag("--finish", options->finish, "End a paused --follow without asking the source");
  flag("--scan", options->scan, "Use SCAN and DUMP, and do not try PSYNC");
  app->get_option("--replace")->needs("--follow");
  TlsOptions& tls = options->source_tls;
  for (const auto& [name, value] : {std::pair{"cacert", &tls.cacert},
                                    {"cert", &tls.cert},
                                    {"key", &tls.key},
                                    {"sni", &tls.sni}}) {
    const std::string type = value == &tls.sni ? "HOST" : "FILE";
    app->add_option(fmt::format("--source-{}", name), *value,
                    fmt::format("Like --{}, for a rediss:// source", name))
        ->option_text(type)
        ->type_name(type)
        ->group(kLiveImportGroup);
  }
  flag("--source-insecure", tls.insecure, "Like --insecure, for a rediss:// source");
}

int Import(const CLI::App& app, const LiveImportOptions& options) {
  if (IsRedisUrl(options.source)) return RunLiveImport(options);
  for (const CLI::Option* option : app.get_options()) {
    if (option->get_group() != kLiveImportGroup || option->empty()) continue;
    fmt::print(stderr, "kindred: {} needs a source that begins with redis:// or rediss://\n",
               option->get_name());
    return 1;
  }
  return RunImportFile(options, options.target_tls);
}

CLI::App* AddImport(CLI::App* app, LiveImportOptions* options) {
  CLI::App* command = app->add_subcommand("import", "Load the data of a Redis into a cluster");
  command
      ->add_option(
          "source", options->source,
          "An RDB file or an AOF (plain or gzip; - is standard input), an AOF's folder, or "
          "redis[s]://[[USER]:PASSWORD@]HOST[:PORT]")
      ->option_text("FILE|URL")
      ->type_name("FILE")
      ->required();
  command->add_option("address", options->address, "The standalone port of any node")
      ->option_text("HOST:PORT")
      ->type_name("HOST:PORT")
      ->required();
  command->add_flag("--skip-unknown", options->skip_unknown,
                    "Leave out the keys and commands of modules, and of other unknown types");
  AddTransferOptions(command, &options->user, &options->bytes_per_s);
  AddTlsOptions(command, &options->target_tls);
  AddLiveImportOptions(command, options);
  return command;
}

// The subcommands that deal a cluster's data anew, and what is said after them.
struct Changes {
  struct Each {
    CLI::App* app;
    std::string address;
    std::vector<std::string> words;  // the first one is its name
    bool only_plans = false;
  };
  std::vector<std::unique_ptr<Each>> all;

  void Add(CLI::App* app, const std::string& name, const std::string& text,
           const std::vector<std::pair<std::string, std::string>>& arguments, TlsOptions* tls) {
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
    AddTlsOptions(each.app, tls);
  }
};

Changes AddChanges(CLI::App* app, TlsOptions* tls) {
  const std::pair<std::string, std::string> node = {"node", "The beginning of the node's id"};
  Changes changes;
  changes.Add(app, "leave", "Have a node hand over all that it holds, and leave its cluster",
              {node}, tls);
  changes.Add(app, "weight", "Give a node another share of the data",
              {node, {"weight", "Twice as much gets twice the data"}}, tls);
  changes.Add(app, "zone", "Say where a node stands: replicas of a key go to different zones",
              {node, {"zone", "Its name"}}, tls);
  changes.Add(app, "primary-zone", "Keep the primaries of all keys in one zone while it is up",
              {{"zone", "Its name; empty for none"}}, tls);
  changes.Add(app, "replicas", "Have each key kept by so many nodes", {{"number", "1 to 7"}}, tls);
  changes.Add(app, "rebalance", "Deal the data to the nodes by their weights", {}, tls);
  return changes;
}

// The subcommands that bring a node into a cluster.
struct Joins {
  CLI::App* join;
  CLI::App* replace;
};

Joins AddJoins(CLI::App* app, JoinOptions* options, TlsOptions* tls) {
  const auto add = [&](const std::string& name, const std::string& text, bool replaces) {
    CLI::App* joins = app->add_subcommand(name, text);
    const auto argument = [&](const std::string& what, std::string* value, const std::string& type,
                              const std::string& description) {
      joins->add_option(what, *value, description)->option_text(type)->type_name(type)->required();
    };
    argument("address", &options->address, "HOST:PORT",
             "Any client port of the node, which runs alone and holds no keys");
    if (replaces) argument("node", &options->gone, "NODE", "The beginning of the old node's id");
    argument("member", &options->member, "HOST:PORT", "Any port of any node of the cluster");
    AddTlsOptions(joins, tls);
    return joins;
  };
  return {add("join", "Have a running, empty node join a cluster", false),
          add("replace", "Have a running, empty node take the place of one that is gone for good",
              true)};
}

// The subcommands that take data out of a cluster, and put it back.
struct Backups {
  CLI::App* backup;
  CLI::App* restore;
  CLI::App* rdb;
};

Backups AddBackups(CLI::App* app, BackupOptions* options, TlsOptions* tls) {
  const auto argument = [](CLI::App* command, const std::string& name, std::string* value,
                           const std::string& type, const std::string& text) {
    return command->add_option(name, *value, text)->option_text(type)->type_name(type)->required();
  };
  CLI::App* backup = app->add_subcommand(
      "backup", "Back up a running cluster into a folder; later backups there are incremental");
  argument(backup, "address", &options->address, "HOST:PORT",
           "Any client port of any node; left out, --verify only reads the folder");
  const CLI::Option* dir =
      argument(backup, "dir", &options->path, "DIR", "The folder")->required(false);
  backup->callback([dir, options] {
    if (dir->empty()) options->path.swap(options->address);
  });
  backup->add_flag("--full", options->is_full, "Do not build on earlier backups");
  backup->add_flag("--verify", options->verifies, "Read all backups in the folder, and check them");

  CLI::App* restore = app->add_subcommand("restore", "Restore a backup into an empty cluster");
  argument(restore, "dir", &options->path, "DIR", "The backup folder");
  argument(restore, "address", &options->address, "HOST:PORT", "The standalone port of any node");

  CLI::App* rdb =
      app->add_subcommand("export", "Write all keys and functions into an RDB file for Redis");
  argument(rdb, "source", &options->address, "HOST:PORT",
           "Any client port of any node, or a backup folder");
  argument(rdb, "file", &options->path, "FILE", "The RDB file");
  rdb->add_option("--redis", options->redis_version,
                  "The oldest Redis that has to load it; 7.4 keeps the expiry of hash fields")
      ->check(CLI::IsMember({"7.0", "7.4"}).description(""))
      ->type_name("7.0|7.4")
      ->capture_default_str();

  for (CLI::App* reads : {restore, rdb}) {
    reads->add_option("--backup", options->number, "Which backup of the folder; else the latest")
        ->check(CLI::Range(1, 999'999).description(""))
        ->option_text("NUMBER")
        ->type_name("NUMBER");
  }
  for (CLI::App* each : {backup, restore, rdb}) {
    AddTransferOptions(each, &options->user, &options->bytes_per_s);
    AddTlsOptions(each, tls);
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
  const std::vector<std::string> words(argv + std::min(argc, 2), argv + argc);
  if (argc > 1 && std::string_view(argv[1]) == "server" && !AsksForHelp(words)) {
    HidePasswords(argc, argv);
    return Server(words);
  }
  CLI::App app("Kindred: a clustered key-value server that speaks the Redis protocol");
  app.set_version_flag("--version", std::string("kindred " KINDRED_VERSION));
  app.require_subcommand(0, 1);
  app.failure_message(Refusal);

  CLI::App* server = app.add_subcommand("server", "Run one node");
  DescribeServerOptions(server);

  LocalOptions local_options;
  CLI::App* local = app.add_subcommand(
      "local", "Run a cluster on this machine; further options go to each of its nodes");
  local->add_option("--nodes", local_options.nodes, "How many nodes")->capture_default_str();
  local->add_option("--port", local_options.port, "Port of the first node; the others follow")
      ->capture_default_str();
  local
      ->add_option("--tls-port", local_options.tls_port,
                   "The same for clients that speak TLS; 0 means none")
      ->capture_default_str();
  local
      ->add_option("--tls-cluster-port", local_options.tls_cluster_port,
                   "Cluster face of the first node for clients that speak TLS; 0 means none")
      ->capture_default_str();
  local
      ->add_option("--sentinel-port", local_options.sentinel_port,
                   "Sentinel port of the first node; the others follow; 0 means none")
      ->capture_default_str();
  local->add_option("--dir", local_options.dir, "Where their data and their logs go")
      ->capture_default_str();
  local->allow_extras();

  std::string address;
  CLI::App* status = app.add_subcommand("status", "Show the nodes of a cluster");
  status->add_option("address", address, "Any client port of any of its nodes")
      ->option_text("HOST:PORT")
      ->type_name("HOST:PORT")
      ->required();
  TlsOptions tls;
  AddTlsOptions(status, &tls);

  size_t hot_keys = 10;
  CLI::App* hot = app.add_subcommand("hot", "Show the keys that a cluster's clients use most");
  hot->add_option("address", address, "Any client port of any of its nodes")
      ->option_text("HOST:PORT")
      ->type_name("HOST:PORT")
      ->required();
  hot->add_option("--count", hot_keys, "How many keys")
      ->check(CLI::Range(1, 1000))
      ->capture_default_str();
  AddTlsOptions(hot, &tls);

  CLI::App* repair = app.add_subcommand(
      "repair", "Have a node compare all that it holds with the other replicas, and heal it");
  repair->add_option("address", address, "Any client port of the node")
      ->option_text("HOST:PORT")
      ->type_name("HOST:PORT")
      ->required();
  AddTlsOptions(repair, &tls);

  std::string damaged_dir;
  CLI::App* salvage = app.add_subcommand(
      "salvage", "Keep what is whole of a stopped node's data whose log is damaged");
  salvage->add_option("dir", damaged_dir, "The node's dir")
      ->option_text("DIR")
      ->type_name("DIR")
      ->required();

  LiveImportOptions import_options;
  CLI::App* imports = AddImport(&app, &import_options);

  BackupOptions backup_options;
  const Backups backups = AddBackups(&app, &backup_options, &tls);
  JoinOptions join_options;
  const Joins joins = AddJoins(&app, &join_options, &tls);
  const Changes changes = AddChanges(&app, &tls);
  const Described described = AddDescribed(&app);

  CLI11_PARSE(app, argc, argv);
  HidePasswords(argc, argv);
  if (*local) {
    local_options.program = argv[0];
    local_options.cores = static_cast<int>(UsableCores());
    local_options.server_options = local->remaining();
    return RunLocal(local_options);
  }
  if (*backups.backup) return RunBackup(backup_options, tls);
  if (*backups.restore) return RunRestore(backup_options, tls);
  if (*backups.rdb) return RunExport(backup_options, tls);
  if (*status) return RunStatus(address, tls);
  if (*hot) return RunHot(address, hot_keys, tls);
  if (*repair) return RunRepair(address, tls);
  if (*imports) return Import(*imports, import_options);
  if (*salvage) return Salvage(damaged_dir);
  if (*joins.join || *joins.replace) return RunJoin(join_options, tls);
  for (const auto& change : changes.all) {
    if (*change->app) return RunChange(change->address, change->words, change->only_plans, tls);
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
