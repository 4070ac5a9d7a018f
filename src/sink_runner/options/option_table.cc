// SPDX-License-Identifier: Apache-2.0
#include "sink_runner/options/option_table.h"

#include <absl/strings/ascii.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <utility>

#include "base/http_headers.h"
#include "base/message_names.h"
#include "base/nearest.h"
#include "base/target_limits.h"
#include "base/text.h"
#include "kafka/names.h"
#include "postgres/url.h"
#include "sink/src/option_parsing.h"
#include "sink/src/service_location.h"
#include "sink/src/sink_option_table.h"
#include "sink_runner/options/option_values.h"

namespace sluice::sink_runner {
namespace {

using sink::ParseBool;

constexpr OptionKind kValue = OptionKind::kValue;
constexpr OptionKind kSwitch = OptionKind::kSwitch;

template <typename Parse, typename Member>
auto ToMapping(Parse parse, Member member) {
  return StoreIn(parse, &RunnerOptions::mapping, member);
}
StatusOr<std::string> ParseRoutingPart(std::string_view value) {
  if (IsRoutingPart(value)) return std::string(value);
  return InvalidArgument("\"{}\": must have at most {} characters from: {}", value,
                         kRoutingPartBytesMax, kRoutingPartCharacters);
}

auto DurationFrom(Duration min) {
  return [min](std::string_view value) -> StatusOr<Duration> {
    SLUICE_ASSIGN_OR_RETURN(const Duration duration, ParseDuration(value));
    if (duration >= min) return duration;
    return InvalidArgument("\"{}\" is below the minimum of {}", value, absl::FormatDuration(min));
  };
}

auto OneOf(std::vector<std::string> allowed) {
  return [allowed = std::move(allowed)](std::string_view value) -> StatusOr<std::string> {
    if (std::ranges::find(allowed, value) != allowed.end()) return std::string(value);
    return InvalidArgument("\"{}\" is not one of {}", value, fmt::join(allowed, ", "));
  };
}

/// For a choice between two that is stored as a bool.
auto IsSecondOf(const std::string& first, const std::string& second) {
  return [parse = OneOf({first, second}), second](std::string_view value) -> StatusOr<bool> {
    SLUICE_ASSIGN_OR_RETURN(const std::string choice, parse(value));
    return choice == second;
  };
}

auto Method() { return OneOf({"POST", "GET", "HEAD", "PUT", "DELETE", "PATCH", "OPTIONS"}); }

Status SetFrom(RunnerOptions& o, std::string_view value) {
  constexpr std::string_view kPubSub = "pubsub:";
  constexpr std::string_view kKafka = "kafka:";
  constexpr std::string_view kPostgres = "postgres:";
  if (value.starts_with("kafka://")) {
    return InvalidArgument("write kafka:TOPIC, and name the brokers with kafka.brokers");
  }
  if (postgres::IsUrl(value) || value == kPostgres)
    return InvalidArgument("write postgres:TABLE, and name the database with postgres.url");
  if (value.starts_with(kPostgres)) o.postgres.table = value.substr(kPostgres.size());
  if (value.starts_with(kKafka)) {
    SLUICE_ASSIGN_OR_RETURN(o.kafka.topic, kafka::ParseTopic(value.substr(kKafka.size())));
  }
  if (value.starts_with(kPubSub)) {
    SLUICE_ASSIGN_OR_RETURN(const SubscriptionName name,
                            SubscriptionName::Parse(value.substr(kPubSub.size())));
    o.subscription = name.ToString();
  }
  o.from.emplace_back(value);
  return {};
}

StatusOr<Duration> ParseAckDeadline(std::string_view value) {
  SLUICE_ASSIGN_OR_RETURN(const Duration deadline, ParseDuration(value));
  if (deadline >= absl::Seconds(10) && deadline <= absl::Minutes(10)) return deadline;
  return InvalidArgument("\"{}\" is not between 10s and 10min", value);
}

StatusOr<std::int64_t> ParsePositive(std::string_view value) {
  const auto number = ParseNumber<std::int64_t>(value);
  if (number && *number >= 1) return *number;
  return InvalidArgument("\"{}\" is not a positive integer", value);
}

/// At least one byte.
StatusOr<std::int64_t> ParseSize(std::string_view value) {
  SLUICE_ASSIGN_OR_RETURN(const std::int64_t bytes, ParseMemorySize(value));
  if (bytes >= 1) return bytes;
  return InvalidArgument("\"{}\" is below the minimum of 1 byte", value);
}

Status AddHeader(std::string_view name, std::string_view value, RunnerOptions* options) {
  if (!IsValidHeaderName(name)) return InvalidArgument("\"{}\" is not a valid header name", name);
  for (const auto& [known, ignored] : options->mapping.headers) {
    if (IsSameHeader(known, name)) return InvalidArgument("the header {} is given twice", name);
  }
  options->mapping.headers.emplace_back(std::string(name), std::string(value));
  return {};
}

Status SetHeaders(RunnerOptions& o, std::string_view value) {
  SLUICE_ASSIGN_OR_RETURN(const HeaderList headers, ParseHeaderList(value));
  for (const auto& [name, text] : headers) SLUICE_RETURN_IF_ERROR(AddHeader(name, text, &o));
  return {};
}

StatusOr<InputFormat> ParseInputFormat(std::string_view value) {
  SLUICE_ASSIGN_OR_RETURN(const std::string name, OneOf({"auto", "json", "csv"})(value));
  if (name == "auto") return InputFormat::kAuto;
  return name == "json" ? InputFormat::kJson : InputFormat::kCsv;
}

StatusOr<char> ParseDelimiter(std::string_view value) {
  if (value == "tab" || value == "\\t") return '\t';
  const auto first = static_cast<unsigned char>(value.front());
  if (value.size() == 1 && first != '"' && (first == '\t' || absl::ascii_ispunct(first))) {
    return value.front();
  }
  return InvalidArgument("\"{}\" is neither tab nor a punctuation character such as , ; or |",
                         value);
}

/// For a part of short names, which WithDefaults has expanded; errors are those of the full names.
Status AcceptNamePart(RunnerOptions& /*options*/, std::string_view /*value*/) { return {}; }

std::vector<Option> CsvOptions() {
  using R = RunnerOptions;
  using I = InputOptions;
  return {
      {"format", kValue, "FORMAT",
       "Format of files and pipes: auto, json or csv. Any csv.* option selects csv",
       StoreIn(ParseInputFormat, &R::input, &I::format), "auto"},
      {"csv.delimiter", kValue, "CHARACTER", "A character, or tab. Default: that of the header",
       StoreIn(ParseDelimiter, &R::input, &I::delimiter)},
      {"csv.header-line", kValue, "N", "Line of the header; the lines above it are skipped",
       StoreIn(ParsePositive, &R::input, &I::header_line)},
      {"csv.encoding", kValue, "NAME", "utf-8, or windows-1252 for rows that are not UTF-8",
       StoreIn(IsSecondOf("utf-8", "windows-1252"), &R::input, &I::has_windows_1252), "utf-8"},
  };
}

std::vector<Option> SourceAndQueueOptions() {
  std::vector<Option> table = {
      {"from", kValue, "SOURCE",
       "A file (repeat the flag for several), - for standard input, pubsub:SUBSCRIPTION, "
       "kafka:TOPIC or postgres:[SCHEMA.]TABLE",
       SetFrom},
      {"until-empty", kSwitch, "",
       "Exit when the source has no more records. A subscription must be idle for a second, or ten "
       "at Google. For Kafka, this is the same as --kafka.stop-at-end",
       StoreIn(ParseBool, &RunnerOptions::stops_when_empty)},
      {"dry-run", kSwitch, "", "Print the first requests and check all records; create no task",
       StoreIn(ParseBool, &RunnerOptions::is_dry_run)},
      {"listen", kValue, "HOST:PORT", "Serve /metrics and /healthz over HTTP at this address",
       StoreIn(AnyText, &RunnerOptions::listen)},
      {"queue", kValue, "NAME", "A short name, or projects/P/locations/L/queues/Q",
       StoreIn(AnyText, &RunnerOptions::queue)},
      {"project", kValue, "ID", "Project for short names [SLUICE_PROJECT]", AcceptNamePart,
       "local"},
      {"location", kValue, "ID", "Location for short names [SLUICE_LOCATION]", AcceptNamePart,
       "local"},
      {kServerKey, kValue, "ADDRESS",
       "HOST:PORT or URL [SLUICE_SERVER]. Default: 127.0.0.1:8085, or Google for a full queue name",
       StoreIn(sink::ParseAddress, &RunnerOptions::tasks_at, &sink::ServiceLocation::endpoint)},
  };
  sink::AppendRows(sink::ServiceLocationRows(), &RunnerOptions::tasks_at, &table);
  std::ranges::find(table, sink::kEndpointKey, &Option::key)->help = "The same as --server";
  return table;
}

std::vector<Option> PubSubOptions() {
  using R = RunnerOptions;
  using L = sink::ServiceLocation;
  return {
      {"pubsub.endpoint", kValue, "ADDRESS",
       "Service of the subscription and the dead-letter topic. If you set this or one of the next "
       "three options, none of the queue's connection options apply to Pub/Sub. Default: the "
       "queue's",
       StoreIn(sink::ParseAddress, &R::messages_at, &L::endpoint)},
      {"pubsub.tls", kSwitch, "", "Use TLS to --pubsub.endpoint",
       StoreIn(ParseBool, &R::messages_at, &L::is_tls)},
      {"pubsub.tls-root-file", kValue, "FILE", "Trusted certificates for --pubsub.endpoint",
       StoreIn(AnyText, &R::messages_at, &L::tls_root_file)},
      {"pubsub.service-account-key-file", kValue, "FILE",
       "Service account key for --pubsub.endpoint",
       StoreIn(sink::ParseKeyFilePath, &R::messages_at, &L::key_file)},
      {"pubsub.ack-deadline", kValue, "TIME",
       "Lease of a message, from 10s to 10min. After a crash, messages are redelivered within this "
       "time",
       StoreIn(ParseAckDeadline, &R::ack_deadline), "60s"},
      {"pubsub.max-outstanding-messages", kValue, "N", "Maximum number of unacknowledged messages",
       StoreIn(ParsePositive, &R::messages_max), "10000"},
      {"pubsub.max-outstanding-bytes", kValue, "SIZE", "Maximum size of unacknowledged messages",
       StoreIn(ParseSize, &R::message_bytes_max), "64mb"},
  };
}

std::vector<Option> CheckpointAndFailureOptions() {
  using R = RunnerOptions;
  return {
      {"checkpoint-dir", kValue, "DIR",
       "Directory of checkpoints. Exactly-once requires it, and so does a Kafka topic unless you "
       "set --kafka.start-at or --kafka.stop-at-end",
       StoreIn(AnyText, &R::checkpoint_dir)},
      {"checkpoint-interval", kValue, "TIME",
       "Time between checkpoints. On a one-at-a-time subscription, they come sooner, because each "
       "key's next message waits for one",
       StoreIn(DurationFrom(absl::Milliseconds(10)), &R::checkpoint_interval), "10s"},
      {"on-failure", kValue, "POLICY",
       "For a record that cannot become a task: fail, or with at-least-once also drop, "
       "dead-letter-file or dead-letter-topic. Default: fail",
       StoreIn(OneOf({"fail", "drop", "dead-letter-file", "dead-letter-topic"}),
               &R::failure_policy)},
      {"dead-letter-file", kValue, "FILE", "File for records that cannot become tasks",
       StoreIn(AnyText, &R::dead_letter_file)},
      {"dead-letter-topic", kValue, "NAME", "An existing topic for these records",
       StoreIn(TopicName::Parse, &R::dead_letter_topic)},
  };
}

std::vector<Option> KafkaSourceOptions() {
  using R = RunnerOptions;
  using K = KafkaOptions;
  return {
      {"kafka.brokers", kValue, "HOST:PORT,...", "Brokers of the Kafka topic",
       StoreIn(kafka::ParseBrokers, &R::kafka, &K::brokers)},
      {"kafka.properties-file", kValue, "FILE", "TLS and SASL, as properties of librdkafka",
       StoreIn(AnyText, &R::kafka, &K::properties_file)},
      {"kafka.start-at", kValue, "PLACE",
       "Where to start if there is no checkpoint: earliest or latest. Default: earliest, but only "
       "with --checkpoint-dir or --kafka.stop-at-end",
       StoreIn(IsSecondOf("earliest", "latest"), &R::kafka, &K::starts_at_latest)},
      {"kafka.stop-at-end", kSwitch, "",
       "Read only the records that exist at startup, and then exit",
       StoreIn(ParseBool, &R::kafka, &K::stops_at_end)},
      {"kafka.skip-deleted", kSwitch, "",
       "Start even if Kafka has deleted unread records. It requires --checkpoint-dir",
       StoreIn(ParseBool, &R::kafka, &K::skips_deleted)},
      {"kafka.discovery-interval", kValue, "TIME", "Time between checks for new partitions",
       StoreIn(DurationFrom(absl::Milliseconds(100)), &R::kafka, &K::discovery_interval), "30s"},
  };
}

StatusOr<std::string> ParsePostgresUrl(std::string_view value) {
  if (!postgres::IsUrl(value))
    return InvalidArgument("the URL must begin with postgres:// or postgresql://");
  SLUICE_RETURN_IF_ERROR(postgres::CheckNoPassword(value, "postgres.password-file"));
  return std::string(value);
}

StatusOr<std::int64_t> ParseBatchRows(std::string_view value) {
  constexpr std::int64_t kRowsMax = 100'000;
  SLUICE_ASSIGN_OR_RETURN(const std::int64_t rows, ParsePositive(value));
  if (rows > kRowsMax) return InvalidArgument("a batch has at most {} rows", kRowsMax);
  return rows;
}

std::vector<Option> PostgresSourceOptions() {
  using R = RunnerOptions;
  using P = PostgresOptions;
  return {
      {"postgres.url", kValue, "URL", "The database of the table, as postgres://USER@HOST/DATABASE",
       StoreIn(ParsePostgresUrl, &R::postgres, &P::url)},
      {"postgres.password-file", kValue, "FILE", "A file with the user's password",
       StoreIn(AnyText, &R::postgres, &P::password_file)},
      {"postgres.delete-rows", kSwitch, "",
       "Required, to confirm that the sink may delete each row once its task exists",
       StoreIn(ParseBool, &R::postgres, &P::deletes_rows)},
      {"postgres.batch-rows", kValue, "N",
       "Rows in one transaction, up to 100,000. A batch also ends at 16 MiB",
       StoreIn(ParseBatchRows, &R::postgres, &P::batch_rows), "1000"},
      {"postgres.poll-interval", kValue, "TIME", "Time between reads of an empty table",
       StoreIn(DurationFrom(absl::Milliseconds(1)), &R::postgres, &P::poll_interval), "100ms"},
      {"postgres.key-grows", kSwitch, "",
       "Later rows always have greater primary keys, as with UUIDs of version 7. An ordered queue "
       "then gets the rows in the order of that key",
       StoreIn(ParseBool, &R::postgres, &P::key_grows)},
  };
}

std::vector<Option> TargetOptions() {
  using M = MappingOptions;
  return {
      {"target.type", kValue, "TYPE", "http or app-engine",
       ToMapping(IsSecondOf("http", "app-engine"), &M::is_app_engine), "http"},
      {"http.url", kValue, "TEMPLATE", "URL of the task's request", ToMapping(AnyText, &M::url)},
      {"http.method", kValue, "METHOD", "POST, GET, HEAD, PUT, DELETE, PATCH or OPTIONS",
       ToMapping(Method(), &M::method), "POST"},
      {"http.headers", kValue, "K:V,...",
       "All headers, as in `X-A: 1, X-B: '2, 3'`. The values are templates. Quote a value that "
       "contains commas, and double a quote inside it. You cannot combine this with "
       "--http.headers.NAME",
       SetHeaders},
      {"http.oidc.service-account-email", kValue, "EMAIL", "Send an OIDC token of this account",
       ToMapping(AnyText, &M::oidc_email)},
      {"http.oidc.audience", kValue, "TEXT", "Audience of the OIDC token",
       ToMapping(AnyText, &M::oidc_audience)},
      {"http.oauth.service-account-email", kValue, "EMAIL", "Send an OAuth token of this account",
       ToMapping(AnyText, &M::oauth_email)},
      {"http.oauth.scope", kValue, "TEXT", "Scope of the OAuth token",
       ToMapping(AnyText, &M::oauth_scope)},
      {"app-engine.relative-uri", kValue, "TEMPLATE", "Path and query of the request",
       ToMapping(AnyText, &M::url)},
      {"app-engine.method", kValue, "METHOD", "HTTP method of the request",
       ToMapping(Method(), &M::method), "POST"},
      {"app-engine.headers", kValue, "K:V,...", "All headers, written like --http.headers",
       SetHeaders},
      {"app-engine.service", kValue, "NAME", "Service to route to",
       ToMapping(ParseRoutingPart, &M::service)},
      {"app-engine.version", kValue, "NAME", "Version to route to",
       ToMapping(ParseRoutingPart, &M::version)},
      {"app-engine.instance", kValue, "NAME", "Instance to route to",
       ToMapping(ParseRoutingPart, &M::instance)},
      {"schedule-time", kValue, "TEMPLATE",
       "When the task is due, in RFC 3339 or in seconds since 1970, which may have a fraction. "
       "Default: now",
       ToMapping(AnyText, &M::schedule_time)},
      {"dispatch-deadline", kValue, "DURATION",
       "How long an attempt of a task may take: 15s to 30min, or up to 24h for App Engine. "
       "Default: the server's",
       ToMapping(DurationFrom(absl::Seconds(15)), &M::dispatch_deadline)},
      {"task-id", kValue, "TEMPLATE",
       "Deduplication key. The task is named after its hash, so records with the same key become "
       "one task. It needs a field, unless the request has none either",
       ToMapping(AnyText, &M::task_id)},
      {"body.format", kValue, "FORMAT",
       "What the body is: the record as JSON (record) or as a form (form-urlencoded), "
       "--body.template (template), or the value of --body.field (raw)",
       ToMapping(OneOf({"record", "template", "form-urlencoded", "raw"}), &M::body_format),
       "record"},
      {"body.template", kValue, "TEMPLATE", "The body, with body.format template",
       ToMapping(AnyText, &M::body_template)},
      {"body.field", kValue, "FIELD", "The field that is the body, with body.format raw",
       ToMapping(AnyText, &M::body_field)},
  };
}

std::vector<Option> LibraryOptions() {
  std::vector<Option> table;
  sink::AppendRows(
      sink::SinkOptionRows({.parse_duration = ParseDuration, .parse_bytes = ParseMemorySize}),
      &RunnerOptions::sink_options, &table);
  // Unlike the library, the command has the startup guard on by default.
  Option& guard = *std::ranges::find(
      table, sink::KeyOf(&sink::WriterOptions::Builder::set_startup_guard), &Option::key);
  guard.set = StoreIn(ParseBool, &RunnerOptions::has_startup_guard);
  guard.default_value = "true";
  std::ranges::find(table, sink::KeyOf(&sink::WriterOptions::Builder::set_recovery_max_attempts),
                    &Option::key)
      ->help =
      "Attempts for each create. Unless you set this, there is no limit for a table without "
      "--until-empty. After the first task, there is also none for files without checkpoints, and "
      "for a pipe with at-least-once";
  return table;
}

std::vector<Option> BuildTable() {
  std::vector<Option> table;
  for (const std::vector<Option>& part :
       {SourceAndQueueOptions(), CsvOptions(), PubSubOptions(), CheckpointAndFailureOptions(),
        KafkaSourceOptions(), PostgresSourceOptions(), TargetOptions(), LibraryOptions()}) {
    table.insert(table.end(), part.begin(), part.end());
  }
  return table;
}

}  // namespace

const std::vector<Option>& Options() {
  static const std::vector<Option> kTable = BuildTable();
  return kTable;
}

Status SetOption(const std::string& key, const std::string& value, RunnerOptions* options) {
  for (const std::string_view prefix : {kHttpHeaders, kAppEngineHeaders}) {
    if (std::string_view(key).starts_with(prefix)) {
      return AddHeader(std::string_view(key).substr(prefix.size()), value, options);
    }
  }
  const Option* const option = FindRow(Options(), key);
  if (option == nullptr) {
    return InvalidArgument("there is no such option{}", DidYouMean(key, KeysOf(Options())));
  }
  if (!value.empty()) return option->set(*options, value);
  return option->kind == kSwitch ? option->set(*options, "true")
                                 : InvalidArgument("it has no value");
}

}  // namespace sluice::sink_runner
