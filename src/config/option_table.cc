// SPDX-License-Identifier: Apache-2.0
#include "config/option_table.h"

#include <fmt/ranges.h>

#include <algorithm>
#include <limits>
#include <utility>

#include "absl/strings/ascii.h"
#include "base/message_names.h"
#include "base/names.h"
#include "config/access_option_table.h"
#include "config/cluster_option_table.h"
#include "config/dispatch_option_table.h"
#include "config/limit_options.h"
#include "config/short_declarations.h"
#include "shards/shard_list.h"

namespace sluice::config {
namespace {

using listener::WebAccess;
using listener::WebAccessOptions;

constexpr std::int64_t kInt64Max = std::numeric_limits<std::int64_t>::max();

StatusOr<std::vector<ListenAddress>> ParseListen(std::string_view text) {
  SLUICE_ASSIGN_OR_RETURN(std::vector<ListenAddress> addresses,
                          ParseList(text, ListenAddress::Parse));
  if (addresses.empty()) return InvalidArgument("name at least one address, as HOST:PORT");
  return addresses;
}

std::string ListenText(const std::vector<ListenAddress>& addresses) {
  std::vector<std::string> texts;
  texts.reserve(addresses.size());
  for (const ListenAddress& address : addresses) texts.push_back(address.ToString());
  return fmt::format("{}", fmt::join(texts, ","));
}

StatusOr<std::string> ParseLocationId(std::string_view id) {
  SLUICE_RETURN_IF_ERROR(LocationName::Parse(fmt::format("projects/p/locations/{}", id)).status());
  return std::string(id);
}

StatusOr<std::vector<std::string>> ParseLocations(std::string_view text) {
  SLUICE_ASSIGN_OR_RETURN(std::vector<std::string> ids, ParseList(text, ParseLocationId));
  if (ids.empty()) return InvalidArgument("name at least one location");
  return ids;
}

/// An id, or the full name `projects/P`.
StatusOr<std::string> ParseProject(std::string_view text) {
  return ParseProjectName(text.starts_with("projects/") ? std::string(text)
                                                        : fmt::format("projects/{}", text));
}

StatusOr<std::vector<std::string>> ParseAllowedHosts(std::string_view text) {
  return ParseList(text, WebAccess::ParseHost);
}

StatusOr<std::vector<std::string>> ParseAllowedOrigins(std::string_view text) {
  return ParseList(text, WebAccess::ParseOrigin);
}

StatusOr<std::vector<log::Position>> ParsePositions(std::string_view text) {
  return ParseList(text, [](std::string_view part) -> StatusOr<log::Position> {
    SLUICE_ASSIGN_OR_RETURN(const std::int64_t position, ParseInteger(part, 0, kInt64Max));
    return static_cast<log::Position>(position);
  });
}

void AddListener(std::vector<Option>* table) {
  using O = ServerOptions;
  const auto add = [&](Option option) { table->push_back(std::move(option)); };
  add(NotInFile(
      TextOption("config", "FILE", "Configuration file (YAML); reloaded on SIGHUP.", &O::config)));
  add(MakeOption("listen", OptionKind::kList, "HOST:PORT",
                 "Addresses to listen on. Use :PORT or [::]:PORT for all IPv4 and IPv6 addresses. "
                 "Port 0 picks a free port.",
                 ParseListen, ListenText, &O::listen));
  add(SwitchOption("allow_plaintext_remote",
                   "Allow listening without TLS on an address that other machines can reach.",
                   &O::allow_plaintext_remote));
  add(TextOption("tls.cert", "FILE", "Certificate chain (PEM); needs tls.key.", &O::tls_cert));
  add(TextOption("tls.key", "FILE", "Private key (PEM); needs tls.cert.", &O::tls_key));
  add(ListOption(
      "http.allowed_hosts", "NAME",
      "Host names by which HTTP clients may reach this server, besides localhost and IP "
      "addresses. Use *.NAME for subdomains, or * for any name. If the list is empty, "
      "Sluice checks names on loopback addresses, and refuses browsers that use a public "
      "name on a server without TLS and access control.",
      ParseAllowedHosts, &O::web, &WebAccessOptions::hosts));
  add(ListOption("http.allowed_origins", "ORIGIN",
                 "Origins of the web pages that may call this server (CORS), such as "
                 "http://localhost:4200. Use http://localhost:* for any port, or * for any page.",
                 ParseAllowedOrigins, &O::web, &WebAccessOptions::origins));
  add(ChoiceOption("ui", "on|read-only|off",
                   "Whether to serve the console under /ui/. A read-only console hides its "
                   "actions, but does not restrict API clients.",
                   &O::ui));
  add(NotInFile(TextOption("port_file", "FILE",
                           "When the server is ready, write the port of its first listen address "
                           "to this file, so that scripts can find it.",
                           &O::port_file)));
  add(NotInFile(TextOption("ready_message", "TEXT",
                           "Print this text when the server is ready, for tools that wait for it. "
                           "{port} stands for the port of the first listen address.",
                           &O::ready_message)));
}

void AddResources(std::vector<Option>* table) {
  using O = ServerOptions;
  const auto add = [&](Option option) { table->push_back(NotInFile(std::move(option))); };
  add(ListOption("topics", "TOPIC[:SUBSCRIPTION...]",
                 "Topics to create, each with its subscriptions. In the configuration file, this "
                 "key takes a list of entries with their settings.",
                 ParseShortTopics, &O::topics));
  add(ListOption("queues", "QUEUE[:RATE]",
                 "Queues to create, each with its rate, such as 10/s. In the configuration file, "
                 "this key takes a list of entries with their settings.",
                 ParseShortQueues, &O::queues));
  table->push_back(ParsedTextOption(
      "project", "PROJECT", "Project for the resources that you declare without a full name.",
      ParseProject, &O::project));
  table->push_back(ParsedTextOption("location", "ID",
                                    "Location for the queues that you declare without a full name.",
                                    ParseLocationId, &O::location));
}

void AddStorageAndProcess(std::vector<Option>* table) {
  using O = ServerOptions;
  const auto add = [&](Option option) { table->push_back(std::move(option)); };
  add(ListOption("locations", "ID",
                 "Locations that ListLocations returns, in addition to those that have a queue.",
                 ParseLocations, &O::locations));
  add(TextOption("data_dir", "DIR", "Data directory; created if it is missing.", &O::data_dir));
  add(SwitchOption("in_memory",
                   "Keep everything in memory. All data is lost when the server stops.",
                   &O::in_memory));
  add(ChoiceOption("durability", "sync|os",
                   "With sync, confirmed writes survive a power failure. With os, they survive a "
                   "crash of the process, but a power failure can lose the last second.",
                   &O::durability));
  add(DurationOption("sweep_delay", absl::ZeroDuration(), absl::Hours(1),
                     "How long to wait for further erasures before removing erased data from the "
                     "disk, so that a series of erasures shares one sweep.",
                     &O::sweep_delay));
  add(NotInFile(ListOption("accept_log_loss", "POSITION",
                           "Start despite a damaged log, and lose the data in the damaged part. "
                           "Take the position from the error message.",
                           ParsePositions, &O::accept_log_loss)));
  add(TextOption(
      "backup.to", "DIR|URL",
      "Write scheduled backups into this folder, or to s3://BUCKET/PREFIX or gs://BUCKET/PREFIX.",
      &O::backup, &BackupOptions::to));
  add(OptionalDurationOption("backup.interval", absl::Seconds(1), absl::Hours(24 * 366),
                             "Time between scheduled backups. Defaults to 1m for a single server "
                             "with a bucket, and otherwise to 24h. In a cluster, the default is at "
                             "most half of the journal's retention.",
                             &O::backup, &BackupOptions::interval));
  add(IntegerOption("backup.keep", 1, 10'000,
                    "Number of scheduled backups to keep. In a bucket, Sluice also keeps hourly "
                    "backups for a day and daily backups for a week.",
                    &O::backup, &BackupOptions::keep));
  add(SwitchOption(
      "backup.restore_if_empty",
      "If the data directory is empty, restore the newest backup in the bucket before serving.",
      &O::backup, &BackupOptions::restore_if_empty));
  add(DurationOption("shutdown_grace", absl::ZeroDuration(), absl::Hours(1),
                     "How long shutdown waits for calls and attempts in flight.",
                     &O::shutdown_grace));
  add(SwitchOption("strict",
                   "Refuse what Google refuses, and use Google's defaults. Use this to test code "
                   "that will run against Google.",
                   &O::strict));
  add(SwitchOption("allow_remote_reset",
                   "Allow /reset and /shutdown even on an address that other machines can reach.",
                   &O::allow_remote_reset));
  add(SwitchOption("hold_deliveries",
                   "Send no tasks or pushes and run no jobs, for example to inspect a backup. "
                   "`sluice tasks run` still works, but `sluice jobs run` has no effect "
                   "until the hold ends.",
                   &O::hold_deliveries));
  add(SwitchOption("virtual_time",
                   "Stop the clock, so that tests can skip delays by calling /admin/v1/time:run.",
                   &O::virtual_time));
  add(SwitchOption("enable_fault_injection", "Allow fault injection through /admin/v1/faults.",
                   &O::enable_fault_injection));
  add(IntegerOption("fault_seed", 0, kInt64Max,
                    "Seed for faults that are injected at random, so that a test can be repeated.",
                    &O::fault_seed));
  add(ChoiceOption("log.level", "debug|info|warn|error|off", "Minimum severity of log lines.",
                   &O::log_level));
  add(ChoiceOption("log.format", "text|json",
                   "Format of log lines: key=value pairs, or JSON objects.", &O::log_format));
}

StatusOr<std::string> ParseShardName(std::string_view text) {
  if (!text.empty()) SLUICE_RETURN_IF_ERROR(shards::CheckShardName(text));
  return std::string(text);
}

void AddShardOptions(std::vector<Option>* table) {
  using O = ServerOptions;
  table->push_back(ParsedTextOption(
      "shard", "NAME",
      "Name of the shard that this server belongs to, from shards.list in the configuration file.",
      ParseShardName, &O::shard, &ShardOptions::name));
  table->push_back(TextOption("shards.secret_file", "FILE",
                              "File with the secret that shards use to authenticate each other.",
                              &O::shard, &ShardOptions::secret_file));
  table->push_back(
      SwitchOption("shards.watch",
                   "Reload the shard list, and nothing else, when the configuration file changes.",
                   &O::shard, &ShardOptions::watches_file));
}

std::vector<Option> BuildTable() {
  std::vector<Option> table;
  AddListener(&table);
  AddAccessOptions(&table);
  AddResources(&table);
  AddStorageAndProcess(&table);
  AddClusterOptions(&table);
  AddShardOptions(&table);
  AddDispatchOptions(&table);
  AddTaskLimits(&table);
  AddMessaging(&table);
  return table;
}

std::string Replaced(std::string_view key, char separator) {
  std::string name(key);
  std::replace_if(name.begin(), name.end(), [](char c) { return c == '.' || c == '_'; }, separator);
  return name;
}

}  // namespace

const std::vector<Option>& Options() {
  static const std::vector<Option> table = BuildTable();
  return table;
}

const Option* FindOption(std::string_view key) { return FindRow(Options(), key); }

std::string FlagName(const Option& option) { return "--" + Replaced(option.key, '-'); }

std::string EnvironmentName(const Option& option) {
  return absl::AsciiStrToUpper("SLUICE_" + Replaced(option.key, '_'));
}

Status ApplyEnvironment(const std::function<const char*(const char*)>& read,
                        ServerOptions* options) {
  for (const Option& option : Options()) {
    const std::string name = EnvironmentName(option);
    const char* value = read(name.c_str());
    if (value == nullptr || *value == '\0') continue;
    if (const Status status = option.set(*options, value); !status.ok()) {
      return InvalidArgument("environment variable {}: {}", name, Message(status));
    }
  }
  return {};
}

}  // namespace sluice::config
