// SPDX-License-Identifier: Apache-2.0

// The pages of the server's options and metrics. The tests `help`, `manual_limits` and `alerts`
// read their tables.

#include <absl/strings/str_replace.h>
#include <fmt/format.h>

#include <algorithm>
#include <string>
#include <vector>

#include "config/header_options.h"
#include "config/option_table.h"
#include "config/queue_settings.h"
#include "markdown.h"
#include "pages.h"
#include "telemetry/metric_table.h"

namespace sluice::reference {
namespace {

constexpr Section kOptionSections[] = {
    {"## Listening and TLS", "listen allow_plaintext_remote tls. http. ui",
     "See [Names and web pages](configuration.md#names-and-web-pages) and [the "
     "console](../operations/console.md)."},
    {"## Starting, stopping and logging", "config shutdown_grace port_file log."},
    {"## Storage and backups",
     "data_dir in_memory durability sweep_delay accept_log_loss backup. history. hold_deliveries",
     "With `in_memory`, the server ignores `data_dir` and `durability`. However, the flag "
     "`--data-dir` turns `in_memory` off. [Backups](../operations/backups.md) explains the "
     "`backup` options."},
    {"## Access control", "access.",
     "[Access control](access.md) explains these options, and the list `access.bindings`, which "
     "assigns the roles."},
    {"## Outbound requests", "dispatch. app_engine. firebase. tokens.",
     "See [Outbound requests](../operations/deliveries.md), [Throttling](keys.md#throttling) and "
     "[Tokens](configuration.md#tokens)."},
    {"## Projects and resources", "project location topics queues",
     "See [Declared resources](configuration.md#declared-resources)."},
    {"## Limits",
     "limits.dispatches_ limits.concurrent_ limits.queues_max limits.in_flight_ limits.dead_letter "
     "pubsub.topic_retention_default pubsub.retention_max",
     "The [table of limits](limits.md) also has those that are fixed, or that a queue or "
     "subscription sets.\n\nThe two `pubsub` options can make the server keep messages for a "
     "shorter or longer time than a client asked for. The API still returns the retention that the "
     "client set. To see the retention that applies, run `sluice explain`, or read a "
     "subscription's `topic_message_retention_duration`."},
    {"## Testing", "strict virtual_time enable_fault_injection fault_seed allow_remote_reset",
     "See [Strict mode](configuration.md#strict-mode) and [Virtual "
     "time](admin-api.md#virtual-time)."},
    {"## Cluster", "journal advertise cluster.", "See [Cluster](configuration.md#cluster)."},
    {"## Shards", "shard", "See [Shards](configuration.md#shards)."},
    {"## Rarely needed",
     "ready_message dispatch.empty_override_clears tokens.key_lifetime limits. pubsub.",
     "The defaults of these options suit almost every server."},
};

constexpr Section kMetricSections[] = {
    {"## Queues", "sluice_queue sluice_events_",
     "The label `queue` is the queue's full name. Only the first 1,000 queues by name have all of "
     "these series. Of the others, the 100 whose tasks have waited longest have the three gauges "
     "that alerts need: `sluice_queue_failing_keys`, `sluice_queue_running` and "
     "`sluice_queue_next_schedule_timestamp_seconds`. So do up to 100 further queues that have a "
     "failing key. The first day that a task waits in a paused queue does not count."},
    {"## Tasks and their attempts", "sluice_tasks_ sluice_dead_letters_ sluice_attempts_",
     "These are totals for all queues. An *attempt* is one HTTP request for a task."},
    {"## Requests to targets", "sluice_dispatch_",
     "Use these metrics to tell slow or failing targets from [a problem on the server's "
     "side](../operations/deliveries.md#when-the-server-cannot-send)."},
    {"## Messages", "sluice_subscription sluice_messages_ sluice_message_loads_ sluice_pushes_",
     "The label `subscription` is the subscription's full name. Only the first 1,000 subscriptions "
     "by name have all of these series. Of the others, the 100 with the oldest backlog have "
     "`sluice_subscription_oldest_unacked_timestamp_seconds`."},
    {"## Jobs", "sluice_job", "The label `name` is the full name of a [recurring job](jobs.md)."},
    {"## Calls", "sluice_rpc sluice_access_ sluice_fault_",
     "The labels `service` and `method` name the API method, such as `CreateTask`, and `code` is "
     "the gRPC status, such as `OK`."},
    {"## Client connections", "sluice_connections_",
     "The server recognizes the protocol of a connection from its first bytes."},
    {"## Backups and the server's health",
     "sluice_work_ sluice_disk_ sluice_data_ sluice_last_backup_ sluice_backup_ sluice_started_ "
     "sluice_erasure_ sluice_reload_ sluice_certificate_ sluice_log_lines_ sluice_clock_",
     "Most of these metrics report a problem that needs an operator, and have an "
     "[alert](metrics.md#alerts). [Troubleshooting](../operations/troubleshooting.md) says what to "
     "do."},
    {"## Disk use", "sluice_log_ sluice_store_disk_ sluice_message_live_ sluice_history_",
     "[Disk use](../operations/README.md#disk-use) says how much space is normal."},
    {"## The engine",
     "sluice_commands_ sluice_lane_ sluice_commit_ sluice_stall sluice_inbox_ sluice_overlay_ "
     "sluice_frame sluice_store_",
     "The server turns each call into a *command*. Commands wait in the *inbox* for the *lane*, "
     "which is the one thread that changes the server's state. The changes are appended to the "
     "*log* on disk in batches called *frames*, and are later applied to the *store*, an embedded "
     "database."},
    {"## The cluster", "sluice_cluster_",
     "Only the nodes of a [cluster](../operations/cluster.md) have these metrics."},
    {"## Shards", "sluice_shards_", "Only [shards](../operations/shards.md) have these metrics."},
    {"## The process", "process_ sluice_build_"},
};

std::string KeyInFile(std::string_view key) { return fmt::format("`queues[].{}`", key); }

/// Leaves out the queue options, which have a table with their flags.
std::string QueueSettingsTable(const std::vector<config::QueueSetting>& settings) {
  std::vector<Row> rows;
  for (const config::QueueSetting& setting : settings) {
    if (std::ranges::contains(config::HeaderOptions(), setting.key, &config::HeaderOption::key))
      continue;
    rows.push_back(
        {"", {KeyInFile(setting.key), Values(setting.value_form), Sentence(setting.help)}});
  }
  return Table("Key | Values | Meaning", rows);
}

std::string QueueOptionsTable() {
  std::vector<Row> rows;
  for (const config::HeaderOption& option : config::HeaderOptions()) {
    rows.push_back({"",
                    {KeyInFile(option.key), fmt::format("`--{}`", option.flag), Values(option.form),
                     Sentence(option.help)}});
  }
  return Table("Key | Flag | Values | Meaning", rows);
}

}  // namespace

std::string ServerOptionsPage() {
  std::vector<Row> rows;
  for (const config::Option& option : config::Options()) {
    const std::string defaults = absl::StrReplaceAll(Code(option.default_value), {{",", "`, `"}});
    // The file has lists of declarations under these two keys, as their help says.
    const bool is_in_file = option.is_in_file || option.key == "topics" || option.key == "queues";
    rows.push_back({std::string(option.key),
                    {Code(option.key), defaults, Values(option.value_form),
                     Sentence(option.help) + (is_in_file ? "" : " Not in the file.")}});
  }
  std::string page = R"(# Options of the server

This page lists the options of `sluice serve`, and the [settings of a declared queue](#queues).
[Configuration](configuration.md) explains how to set them in a file, in a variable or as a flag. An
option marked "Not in the file" can be set only by a flag or a variable.
)" + Notice("the tables in `src/config`");
  page += Tables("Key | Default | Values | Meaning", rows, kOptionSections);
  page +=
      "\n## Queues\n\nAn entry in the file's list [`queues`](configuration.md#queues) has these "
      "keys.\n";
  page += QueueSettingsTable(config::QueueSettings());
  page += R"(
### Queue options

Sluice adds these [options](configuration.md#queue-options) to the settings of Cloud Tasks. The
flags are those of `sluice queues create` and `update`.
)" + QueueOptionsTable();
  page += R"(
### Other spellings of queue settings

So that you can paste an entry from App Engine's `queue.yaml` or the output of `gcloud tasks queues
describe`, an entry also accepts keys in camel case, and these synonyms. Setting the same value
under two names is an error.
)" + QueueSettingsTable(config::QueueSynonyms());
  return page;
}

std::string ServerMetricsPage() {
  std::vector<Row> rows;
  for (const telemetry::MetricDescription& metric : telemetry::MetricTable()) {
    rows.push_back({std::string(metric.name),
                    {Code(metric.name), std::string(metric.unit), std::string(metric.labels),
                     Sentence(metric.help)}});
  }
  return R"(# Metrics of the server

This page lists everything that the server publishes at `GET /metrics`. [Metrics and
alerts](metrics.md) explains how to use them.
)" + Notice("the table in `src/telemetry/metric_table.cc`") +
         Tables("Metric | Unit | Labels | Meaning", rows, kMetricSections);
}

}  // namespace sluice::reference
