// SPDX-License-Identifier: Apache-2.0

// The page of the options and metrics of `sluice sink`. The test `alerts` reads its metrics.

#include <absl/strings/str_split.h>

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include "markdown.h"
#include "pages.h"
#include "sink_runner/options/option_table.h"
#include "sink_runner/run/run_metrics.h"

namespace sluice::reference {
namespace {

constexpr Section kSinkSections[] = {
    {"### General options",
     "from until-empty dry-run listen format csv. on-failure dead-letter- sink.startup-guard"},
    {"### Queue options", "queue project location server endpoint emulator- tls service-account-",
     "A variable in brackets applies if you don't set its option. The sink reads a service account "
     "key only once, so restart it after you rotate the key. Errors never show the key's path or "
     "content."},
    {"### Task options", "target. http. app-engine. schedule-time dispatch-deadline task-id body.",
     "To set one header, give a template as `http.headers.NAME` or `app-engine.headers.NAME`. For "
     "a table, `task-id` has [further rules](../clients/outbox.md#task-names)."},
    {"### Checkpoint options", "checkpoint- sink.delivery-guarantee sink.staged.",
     "The `sink.staged.*` options apply only to exactly-once. The sink writes a checkpoint early "
     "when a batch reaches half of either limit, and a batch for an ordered queue has at most "
     "1,000 tasks. Read [the page on recovery](../operations/sink-recovery.md) before you change "
     "the policy for expired tasks."},
    {"### Pub/Sub options", "pubsub."},
    {"### Kafka options", "kafka.", "[Kafka](kafka.md) describes the file of properties."},
    {"### PostgreSQL options", "postgres.",
     "The URL takes the [usual parameters](postgresql.md#url-and-password), except `table`."},
    {"### Retry and tuning options", "sink.",
     "If calls time out with a small `sink.channel-pool-size`, lower `sink.in-flight.max-tasks`."},
};

Row RowOfSinkOption(const sink_runner::Option& option) {
  std::string_view help = option.help;
  std::string default_cell = Code(option.default_value);
  // A default that is not a plain value is the last sentence of the help.
  constexpr std::string_view kDefault = ". Default: ";
  if (const std::size_t start = help.find(kDefault); start != std::string_view::npos) {
    default_cell = help.substr(start + kDefault.size());
    help = help.substr(0, start);
  }
  const bool is_switch = option.kind == OptionKind::kSwitch;
  if (is_switch && default_cell.empty()) default_cell = "`false`";
  return {std::string(option.key),
          {Code(option.key), default_cell, is_switch ? "BOOL" : Values(option.value_form),
           Sentence(help)}};
}

/// From the lines `# HELP NAME TEXT` that a run would serve.
std::vector<Row> RowsOfSinkMetrics() {
  sink::MetricRegistry registry;
  const sink_runner::RunStats stats{};
  const std::string text = sink_runner::RunMetrics("", &registry, &stats).Text();
  const std::vector<std::string> lines = absl::StrSplit(text, '\n');
  std::vector<Row> rows;
  for (const std::string& line : lines) {
    if (!line.starts_with("# HELP ")) continue;
    const std::vector<std::string> parts = absl::StrSplit(line, absl::MaxSplits(' ', 3));
    rows.push_back({"", {Code(parts.at(2)), Sentence(parts.at(3))}});
  }
  return rows;
}

}  // namespace

std::string SinkOptionsPage() {
  std::vector<Row> rows;
  for (const sink_runner::Option& option : sink_runner::Options())
    rows.push_back(RowOfSinkOption(option));
  std::string page = R"(# Options and metrics of the sink

This page lists the options and metrics of [`sluice sink`](../clients/sink.md).
)" + Notice("the tables in `src/sink_runner` and `lib/sink`");
  page += R"(
## Options

Write durations like `500ms`, `1m30s` or `2d`, and sizes like `4096`, `512kb` or `1gb`. Only `from`,
the headers and `kafka.brokers` take a list of several values.

Give each option as a flag, such as `--http.url`, or as a key in a YAML file that you name with
`--config`. A flag overrides the file. The sink checks all options before it reads the first record.
In the file, you can write a dotted key as it is, or nest it:

```yaml
queue: orders
http:
  url: https://shop.example/orders/${id}
sink.delivery-guarantee: exactly-once
```
)" + Tables("Option | Default | Value | Meaning", rows, kSinkSections);
  page += R"(
## Metrics

With `--listen`, the sink serves these metrics at `/metrics`. Each has the label `queue`.
)" + Table("Metric | Meaning", RowsOfSinkMetrics());
  return page;
}

}  // namespace sluice::reference
