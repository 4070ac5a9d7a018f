// SPDX-License-Identifier: Apache-2.0
#include "cli/sink/sink_help.h"

#include <vector>

#include "cli/common/help_text.h"
#include "sink_runner/options/option_table.h"

namespace sluice::cli {
namespace {

constexpr CommonFlag kCommonSinkFlags[] = {
    {"from", "FILE, -, pubsub:SUB, kafka:TOPIC or postgres:TABLE"},
    {"format", "auto, json or csv"},
    {"queue", "Queue for the tasks"},
    {"project", "Project of the queue"},
    {"server", "Server (default: 127.0.0.1:8085, or Google if --queue is a full name)"},
    {"http.url", "URL of each task; ${FIELD} inserts a field"},
    {"task-id", "Records with the same value create only one task"},
    {"sink.delivery-guarantee", "at-least-once (default) or exactly-once"},
    {"checkpoint-dir", "Folder for progress; required for exactly-once"},
    {"on-failure", "What to do with a bad record (default: fail)"},
    {"dry-run", "Print the first requests of a file, and create no task"},
    {"config", "YAML file with these flags as its keys"},
};

constexpr FlagTopic kSinkTopics[] = {
    {"General", "help config dry-run listen"},
    {"Records", "from until-empty format csv."},
    {"Queue and server", "queue project location server endpoint emulator- tls service-account-"},
    {"Tasks", "target. http. app-engine. schedule-time dispatch-deadline task-id body."},
    {"Records that cannot become tasks", "on-failure dead-letter- sink.startup-guard"},
    {"Checkpoints and exactly-once delivery", "checkpoint- sink.delivery-guarantee sink.staged."},
    {"Pub/Sub as the source", "pubsub."},
    {"Kafka as the source", "kafka."},
    {"PostgreSQL as the source", "postgres."},
    {"Retries and tuning", "sink."},
};

}  // namespace

std::string SinkHelp(bool is_short) {
  std::vector<FlagHelp> flags = {
      {"help", "", "Print this text. -h prints only the common flags."},
      {"config", "FILE",
       "YAML file with these flags as its keys. The command line overrides the file"}};
  for (const sink_runner::Option& option : sink_runner::Options()) {
    flags.push_back({std::string(option.key), std::string(option.value_form),
                     std::string(option.help), option.default_value});
  }
  flags.push_back({"http.headers.NAME", "TEMPLATE",
                   "Set one header. For App Engine tasks, use --app-engine.headers.NAME"});
  const std::string head =
      "Create a task for each record, which is a JSON object or a row of CSV.\n\n"
      "Usage: sluice sink --from SOURCE --queue NAME --http.url TEMPLATE [FLAG ...]\n";
  const std::string example =
      "\nExample:\n  sluice sink --from orders.csv --queue mail --http.url "
      "'https://a.test/${id}'\n";
  return is_short ? head + DescribeCommonFlags(flags, kCommonSinkFlags) + example +
                        "\n`sluice sink --help` lists all flags.\n"
                  : head + example + DescribeAllFlags(flags, kSinkTopics);
}

}  // namespace sluice::cli
