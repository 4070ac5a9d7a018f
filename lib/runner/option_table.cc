// SPDX-License-Identifier: Apache-2.0
#include "runner/option_table.h"

#include <fmt/ranges.h>

#include <algorithm>
#include <utility>

#include "base/http_headers.h"
#include "base/message_names.h"
#include "base/nearest.h"
#include "base/target_limits.h"
#include "base/text.h"
#include "kafka/names.h"
#include "runner/checkpoint_store.h"
#include "runner/option_values.h"

namespace sluice::runner {
namespace {

constexpr OptionKind kValue = OptionKind::kValue;
constexpr OptionKind kSwitch = OptionKind::kSwitch;
// A checkpoint holds a batch, and needs space for the other data of its tasks and of the source.
constexpr std::int64_t kBatchBytesMax = kCheckpointBytesMax / 2;

template <typename Parse, typename Member>
auto ToMapping(Parse parse, Member member) {
  return StoreIn(parse, &RunnerOptions::mapping, member);
}
template <typename Parse, typename Member>
auto ToSink(Parse parse, Member member) {
  return StoreIn(parse, &RunnerOptions::sink, member);
}

StatusOr<std::string> ParseRoutingPart(std::string_view value) {
  if (IsRoutingPart(value)) return std::string(value);
  return InvalidArgument("\"{}\": allowed are at most {} characters: {}", value,
                         kRoutingPartBytesMax, kRoutingPartCharacters);
}

StatusOr<int> ParseCount(std::string_view value) {
  const auto number = ParseNumber<int>(value);
  if (number && *number >= 1) return *number;
  return InvalidArgument("\"{}\" is not a whole number from 1 to 2147483647", value);
}

auto DurationFrom(Duration min) {
  return [min](std::string_view value) -> StatusOr<Duration> {
    SLUICE_ASSIGN_OR_RETURN(const Duration duration, ParseDuration(value));
    if (duration >= min) return duration;
    return InvalidArgument("\"{}\" is below the least of {}", value, absl::FormatDuration(min));
  };
}

/// Empty is true: a switch needs no value.
StatusOr<bool> ParseBool(std::string_view value) {
  if (value.empty() || value == "true") return true;
  if (value == "false") return false;
  return InvalidArgument("\"{}\" is neither true nor false", value);
}

auto OneOf(std::vector<std::string> allowed) {
  return [allowed = std::move(allowed)](std::string_view value) -> StatusOr<std::string> {
    if (std::ranges::find(allowed, value) != allowed.end()) return std::string(value);
    return InvalidArgument("\"{}\" is none of {}", value, fmt::join(allowed, ", "));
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
  if (value.starts_with("kafka://")) {
    return InvalidArgument("write kafka:TOPIC, and name the brokers with kafka.brokers");
  }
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

StatusOr<std::int64_t> ParseMessagesMax(std::string_view value) {
  const auto number = ParseNumber<std::int64_t>(value);
  if (number && *number >= 1) return *number;
  return InvalidArgument("\"{}\" is not a whole number above 0", value);
}

/// At least one byte.
StatusOr<std::int64_t> ParseSize(std::string_view value) {
  SLUICE_ASSIGN_OR_RETURN(const std::int64_t bytes, ParseMemorySize(value));
  if (bytes >= 1) return bytes;
  return InvalidArgument("\"{}\" is below the least of 1 byte", value);
}

StatusOr<std::int64_t> ParseBatchSize(std::string_view value) {
  SLUICE_ASSIGN_OR_RETURN(const std::int64_t bytes, ParseSize(value));
  if (bytes <= kBatchBytesMax) return bytes;
  return InvalidArgument(
      "\"{}\" is above the most of {}gb: a larger checkpoint could not be read again", value,
      kBatchBytesMax >> 30);
}

Status AddHeader(std::string_view name, std::string_view value, RunnerOptions* options) {
  if (!IsValidHeaderName(name)) return InvalidArgument("\"{}\" is not a header's name", name);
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

std::vector<Option> SourceOptions() {
  using R = RunnerOptions;
  using P = ServicePlace;
  return {
      {"from", kValue, "SOURCE", "FILE or -, may repeat; pubsub:SUBSCRIPTION; kafka:TOPIC",
       SetFrom},
      {"queue", kValue, "NAME", "projects/P/locations/L/queues/Q", StoreIn(AnyText, &R::queue)},
      {"endpoint", kValue, "ADDRESS", "A Sluice server: HOST:PORT or a URL. Without it: Google",
       StoreIn(AnyText, &R::tasks_at, &P::endpoint)},
      {"emulator-endpoint", kValue, "ADDRESS", "An emulator: one channel, no credentials",
       StoreIn(AnyText, &R::emulator_endpoint)},
      {"tls", kSwitch, "", "Use TLS to --endpoint; implied by https://",
       StoreIn(ParseBool, &R::tasks_at, &P::is_tls)},
      {"tls-root-file", kValue, "FILE", "Certificates to trust, PEM; the system's without it",
       StoreIn(AnyText, &R::tasks_at, &P::tls_root_file)},
      {"service-account-key-file", kValue, "FILE",
       "Key to call Google with; read once at the start",
       StoreIn(AnyText, &R::tasks_at, &P::key_file)},
      {"pubsub.endpoint", kValue, "ADDRESS",
       "Where subscription and topic are, if not at the queue",
       StoreIn(AnyText, &R::messages_at, &P::endpoint)},
      {"pubsub.tls", kSwitch, "", "Use TLS to --pubsub.endpoint",
       StoreIn(ParseBool, &R::messages_at, &P::is_tls)},
      {"pubsub.tls-root-file", kValue, "FILE", "As tls-root-file",
       StoreIn(AnyText, &R::messages_at, &P::tls_root_file)},
      {"pubsub.service-account-key-file", kValue, "FILE", "As service-account-key-file",
       StoreIn(AnyText, &R::messages_at, &P::key_file)},
      {"pubsub.ack-deadline", kValue, "TIME", "How long the messages of a run that died stay away",
       StoreIn(ParseAckDeadline, &R::ack_deadline), "60s"},
      {"pubsub.max-outstanding-messages", kValue, "N", "Messages held at once",
       StoreIn(ParseMessagesMax, &R::messages_max), "10000"},
      {"pubsub.max-outstanding-bytes", kValue, "SIZE", "The same in bytes",
       StoreIn(ParseSize, &R::message_bytes_max), "64mb"},
      {"checkpoint-dir", kValue, "DIR", "Where progress is kept; needed for exactly-once",
       StoreIn(AnyText, &R::checkpoint_dir)},
      {"checkpoint-interval", kValue, "TIME", "Time between checkpoints",
       StoreIn(DurationFrom(absl::Milliseconds(10)), &R::checkpoint_interval), "10s"},
      {"on-failure", kValue, "POLICY",
       "fail; at-least-once: drop, dead-letter-file, dead-letter-topic",
       StoreIn(OneOf({"fail", "drop", "dead-letter-file", "dead-letter-topic"}),
               &R::failure_policy)},
      {"dead-letter-file", kValue, "FILE", "Where records go that cannot become tasks",
       StoreIn(AnyText, &R::dead_letter_file)},
      {"dead-letter-topic", kValue, "NAME", "projects/P/topics/T; the same, as messages",
       StoreIn(TopicName::Parse, &R::dead_letter_topic)},
  };
}

std::vector<Option> KafkaSourceOptions() {
  using R = RunnerOptions;
  using K = KafkaOptions;
  return {
      {"kafka.brokers", kValue, "HOST:PORT,...", "Where the Kafka topic is",
       StoreIn(kafka::ParseBrokers, &R::kafka, &K::brokers)},
      {"kafka.properties-file", kValue, "FILE", "TLS and SASL, as properties of librdkafka",
       StoreIn(AnyText, &R::kafka, &K::properties_file)},
      {"kafka.start-at", kValue, "PLACE", "Without a checkpoint: earliest or latest",
       StoreIn(IsSecondOf("earliest", "latest"), &R::kafka, &K::starts_at_latest), "earliest"},
      {"kafka.stop-at-end", kSwitch, "", "End after the records that the topic has at the start",
       StoreIn(ParseBool, &R::kafka, &K::stops_at_end)},
      {"kafka.skip-deleted", kSwitch, "", "Start although unread records were deleted",
       StoreIn(ParseBool, &R::kafka, &K::skips_deleted)},
      {"kafka.discovery-interval", kValue, "TIME", "Time between looks for new partitions",
       StoreIn(DurationFrom(absl::Milliseconds(100)), &R::kafka, &K::discovery_interval), "30s"},
  };
}

std::vector<Option> TargetOptions() {
  using M = MappingOptions;
  return {
      {"target.type", kValue, "TYPE", "http or app-engine",
       ToMapping(IsSecondOf("http", "app-engine"), &M::is_app_engine)},
      {"http.url", kValue, "TEMPLATE", "Where the task's request goes",
       ToMapping(AnyText, &M::url)},
      {"http.method", kValue, "METHOD", "POST, GET, HEAD, PUT, DELETE, PATCH or OPTIONS",
       ToMapping(Method(), &M::method)},
      {"http.headers", kValue, "K:V,...", "Headers in one text, values TEMPLATEs; or one by one",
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
      {"app-engine.method", kValue, "METHOD", "As http.method", ToMapping(Method(), &M::method)},
      {"app-engine.headers", kValue, "K:V,...", "As http.headers", SetHeaders},
      {"app-engine.service", kValue, "NAME", "Routing", ToMapping(ParseRoutingPart, &M::service)},
      {"app-engine.version", kValue, "NAME", "Routing", ToMapping(ParseRoutingPart, &M::version)},
      {"app-engine.instance", kValue, "NAME", "Routing", ToMapping(ParseRoutingPart, &M::instance)},
      {"schedule-time", kValue, "TEMPLATE", "RFC 3339, or seconds since 1970",
       ToMapping(AnyText, &M::schedule_time)},
      {"task-id", kValue, "TEMPLATE", "Key of the logical task; its digest is the task's name",
       ToMapping(AnyText, &M::task_id)},
      {"body.format", kValue, "FORMAT", "record, template, form-urlencoded or raw",
       ToMapping(OneOf({"record", "template", "form-urlencoded", "raw"}), &M::body_format)},
      {"body.template", kValue, "TEMPLATE", "The body, with body.format template",
       ToMapping(AnyText, &M::body_template)},
      {"body.field", kValue, "FIELD", "The field that is the body, with body.format raw",
       ToMapping(AnyText, &M::body_field)},
  };
}

std::vector<Option> WriterOptions() {
  using S = SinkOptions;
  constexpr Duration kMillisecond = absl::Milliseconds(1);
  return {
      {"sink.delivery-guarantee", kValue, "GUARANTEE", "at-least-once or exactly-once",
       ToSink(IsSecondOf("at-least-once", "exactly-once"), &S::is_exactly_once)},
      {"sink.in-flight.max-tasks", kValue, "N", "Creates under way at once",
       ToSink(ParseCount, &S::max_in_flight), "1000"},
      {"sink.channel-pool-size", kValue, "N", "Connections", ToSink(ParseCount, &S::channels), "1"},
      {"sink.recovery.initial-backoff", kValue, "TIME", "First wait before a retry",
       ToSink(DurationFrom(kMillisecond), &S::initial_backoff), "100ms"},
      {"sink.recovery.max-backoff", kValue, "TIME", "Longest wait",
       ToSink(DurationFrom(kMillisecond), &S::max_backoff), "10s"},
      {"sink.recovery.max-attempts", kValue, "N", "Attempts of one create",
       ToSink(ParseCount, &S::max_attempts), "8"},
      {"sink.recovery.not-found.initial-backoff", kValue, "TIME", "The same for NOT_FOUND",
       ToSink(DurationFrom(kMillisecond), &S::not_found_initial_backoff), "500ms"},
      {"sink.recovery.not-found.max-backoff", kValue, "TIME", "The same for NOT_FOUND",
       ToSink(DurationFrom(kMillisecond), &S::not_found_max_backoff), "2s"},
      {"sink.recovery.not-found.max-attempts", kValue, "N", "The same for NOT_FOUND",
       ToSink(ParseCount, &S::not_found_max_attempts), "3"},
      {"sink.recovery.queue-wake-time", kValue, "TIME",
       "Keep retrying NOT_FOUND for at least this long",
       ToSink(DurationFrom(absl::ZeroDuration()), &S::queue_wake_time), "0s"},
      {"sink.metrics.per-destination", kValue, "BOOL", "Count for each queue",
       ToSink(ParseBool, &S::per_destination_metrics), "false"},
      {"sink.startup-guard", kValue, "BOOL", "Hold refused records until a task is created",
       ToSink(ParseBool, &S::has_startup_guard), "true"},
      {"sink.staged.name-retention", kValue, "TIME", "How long the queue keeps names",
       ToSink(DurationFrom(absl::Nanoseconds(1)), &S::name_retention), "1h"},
      {"sink.staged.clock-skew-allowance", kValue, "TIME", "How far clocks may differ",
       ToSink(DurationFrom(absl::ZeroDuration()), &S::clock_skew_allowance), "5 min"},
      {"sink.staged.request-timeout", kValue, "TIME", "Deadline of one create",
       ToSink(DurationFrom(absl::Nanoseconds(1)), &S::request_timeout), "20s"},
      {"sink.staged.max-tasks", kValue, "N", "Tasks in one batch",
       ToSink(ParseCount, &S::max_staged_tasks), "100000"},
      {"sink.staged.max-bytes", kValue, "SIZE", "Bytes in one batch",
       ToSink(ParseBatchSize, &S::max_staged_bytes), "64mb"},
      {"sink.staged.verify-queue-retention", kValue, "BOOL",
       "Ask the queue how long it keeps names", ToSink(ParseBool, &S::verify_queue_retention),
       "true"},
      {"sink.staged.expired-envelope-policy", kValue, "POLICY",
       "fail, assume-committed, create-anyway or drop",
       ToSink(OneOf({"fail", "assume-committed", "create-anyway", "drop"}),
              &S::expired_envelope_policy)},
  };
}

std::vector<Option> BuildTable() {
  std::vector<Option> table;
  for (const std::vector<Option>& part :
       {SourceOptions(), KafkaSourceOptions(), TargetOptions(), WriterOptions()}) {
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
  if (value.empty() && option->kind != kSwitch) return InvalidArgument("it has no value");
  return option->set(*options, value);
}

}  // namespace sluice::runner
