// SPDX-License-Identifier: Apache-2.0
#include "sink_runner/options/option_rules.h"

#include <algorithm>
#include <string>
#include <string_view>

#include "base/names.h"
#include "base/server_address.h"
#include "sink/src/service_location.h"
#include "sink/src/sink_option_table.h"
#include "sink_runner/options/blank.h"
#include "sink_runner/options/option_table.h"
#include "sink_runner/options/sink_settings.h"

namespace sluice::sink_runner {
namespace {

constexpr std::string_view kMessages = "pubsub.";

bool IsEndpointKey(std::string_view key) {
  return key == "pubsub.endpoint" || key == "pubsub.tls" || key == "pubsub.tls-root-file" ||
         key == "pubsub.service-account-key-file";
}

class Checker {
 public:
  Checker(const GivenOptions& given, const RunnerOptions& options)
      : given_(given), options_(options) {}

  Status Check() const {
    SLUICE_RETURN_IF_ERROR(CheckHeaderForms());
    SLUICE_RETURN_IF_ERROR(CheckSourceAndQueue());
    SLUICE_RETURN_IF_ERROR(CheckInput());
    SLUICE_RETURN_IF_ERROR(CheckEndpoints());
    SLUICE_RETURN_IF_ERROR(CheckMessages());
    SLUICE_RETURN_IF_ERROR(CheckKafka());
    SLUICE_RETURN_IF_ERROR(CheckPostgres());
    SLUICE_RETURN_IF_ERROR(CheckTarget());
    SLUICE_RETURN_IF_ERROR(CheckBody());
    return CheckSink();
  }

 private:
  [[nodiscard]] bool Has(std::string_view prefix) const { return !FirstWith(prefix).empty(); }
  [[nodiscard]] std::string FirstWith(std::string_view prefix) const {
    for (const auto& [key, value] : given_) {
      if (key.starts_with(prefix)) return key;
    }
    return {};
  }

  [[nodiscard]] bool HasExactly(std::string_view key) const {
    return std::any_of(given_.begin(), given_.end(),
                       [&](const auto& option) { return option.first == key; });
  }

  /// Headers are given in one option or one by one, not both, so that precedence is clear.
  Status CheckHeaderForms() const {
    for (const std::string_view each : {kHttpHeaders, kAppEngineHeaders}) {
      const std::string_view packed = each.substr(0, each.size() - 1);
      if (!Has(each) || !HasExactly(packed)) continue;
      return InvalidArgument("{} and {} are mutually exclusive: set the headers in one way", packed,
                             FirstWith(each));
    }
    return {};
  }

  /// The files of a dry run may be samples of another source, whose options it must then accept.
  [[nodiscard]] bool MayHaveSamples() const { return options_.is_dry_run; }

  Status CheckSourceAndQueue() const {
    if (options_.from.empty()) return InvalidArgument("--from is required: the records to read");
    if (options_.queue.empty())
      return InvalidArgument("--queue is required: the queue to create tasks in");
    return QueueName::Parse(options_.queue).status();
  }

  Status CheckInput() const {
    const bool has_files = options_.subscription.empty() && options_.kafka.topic.empty() &&
                           options_.postgres.table.empty();
    if (has_files && options_.stops_when_empty && !MayHaveSamples()) {
      return InvalidArgument(
          "until-empty requires --from pubsub:SUBSCRIPTION, kafka:TOPIC or postgres:TABLE: a run "
          "ends at the end of its files anyway");
    }
    const std::string csv_key = FirstWith("csv.");
    if (!has_files && (!csv_key.empty() || options_.input.format == InputFormat::kCsv)) {
      return InvalidArgument("{} requires a file or standard input: messages have no header row",
                             csv_key.empty() ? "format csv" : csv_key);
    }
    if (!csv_key.empty() && options_.input.format == InputFormat::kJson) {
      return InvalidArgument("{} cannot be combined with format json", csv_key);
    }
    return {};
  }

  Status CheckEndpoints() const {
    SLUICE_RETURN_IF_ERROR(CheckEndpoint("", options_.tasks_at));
    SLUICE_RETURN_IF_ERROR(CheckEndpoint(kMessages, options_.messages_at));
    if (options_.tasks_at.emulator_endpoint.empty() || !UsesMessages() || HasPubsubEndpoint(given_))
      return {};
    return InvalidArgument(
        "pubsub.endpoint is required: a Cloud Tasks emulator has no subscriptions or topics");
  }

  /// The library's rules, and two against TLS options that have no effect. `prefix` is that of the
  /// keys.
  Status CheckEndpoint(std::string_view prefix, const sink::ServiceLocation& service) const {
    const GivenOptions::value_type tls_off(fmt::format("{}{}", prefix, sink::kTlsKey), "false");
    if (!service.tls_root_file.empty() && !service.is_tls) {
      return InvalidArgument("{}{} requires --{}", prefix, sink::kTlsRootFileKey, tls_off.first);
    }
    if (SchemeOf(service.endpoint) == UrlScheme::kHttps &&
        std::ranges::find(given_, tls_off) != given_.end()) {
      return InvalidArgument("{}{} {} uses TLS, but {} is false", prefix, sink::kEndpointKey,
                             service.endpoint, tls_off.first);
    }
    sink::SinkSettings unused;
    return service.ApplyTo(&unused, prefix);
  }

  [[nodiscard]] bool UsesMessages() const {
    return !options_.subscription.empty() || options_.dead_letter_topic.has_value();
  }

  Status CheckMessages() const {
    if (!options_.subscription.empty() && options_.from.size() > 1) {
      return InvalidArgument(
          "from {} cannot be combined with other sources: a subscription has no end",
          options_.subscription);
    }
    for (const auto& [key, value] : given_) {
      if (!key.starts_with(kMessages) || MayHaveSamples()) continue;
      if (!UsesMessages()) {
        return InvalidArgument("{} requires --from pubsub:SUBSCRIPTION or a dead-letter-topic",
                               key);
      }
      if (options_.subscription.empty() && !IsEndpointKey(key)) {
        return InvalidArgument("{} requires --from pubsub:SUBSCRIPTION", key);
      }
    }
    return {};
  }

  Status CheckPostgres() const {
    const PostgresOptions& source = options_.postgres;
    if (source.table.empty()) {
      if (!Has("postgres.")) return {};
      if (MayHaveSamples()) return CheckUseOfTable();
      return InvalidArgument("{} requires --from postgres:TABLE", FirstWith("postgres."));
    }
    if (options_.from.size() > 1)
      return InvalidArgument("from postgres:{} cannot be combined with other sources",
                             source.table);
    if (source.url.empty())
      return InvalidArgument("--postgres.url is required: the database of the table");
    return CheckUseOfTable();
  }

  Status CheckUseOfTable() const {
    const PostgresOptions& source = options_.postgres;
    if (!source.deletes_rows) {
      return InvalidArgument(
          "--postgres.delete-rows is required, to confirm that the sink will empty the table{}{}",
          source.table.empty() ? "" : " ", source.table);
    }
    if (!Has("checkpoint-") && !options_.sink_options.is_exactly_once()) return {};
    return InvalidArgument(
        "a table needs neither checkpoints nor exactly-once. Each committed row becomes exactly "
        "one task, provided that after a "
        "crash some run resumes within the queue's tombstone_ttl");
  }

  Status CheckKafka() const {
    const KafkaOptions& kafka = options_.kafka;
    if (kafka.topic.empty()) {
      if (!Has("kafka.")) return {};
      if (MayHaveSamples()) return CheckRangeOfTopic();
      return InvalidArgument("{} requires --from kafka:TOPIC", FirstWith("kafka."));
    }
    if (options_.from.size() > 1)
      return InvalidArgument("from kafka:{} cannot be combined with other sources", kafka.topic);
    if (kafka.brokers.empty())
      return InvalidArgument("--kafka.brokers is required: the brokers of the topic");
    return CheckRangeOfTopic();
  }

  Status CheckRangeOfTopic() const {
    const KafkaOptions& kafka = options_.kafka;
    const bool stops_at_end = kafka.stops_at_end || options_.stops_when_empty;
    if (stops_at_end && Has("kafka.discovery-interval")) {
      return InvalidArgument(
          "kafka.discovery-interval cannot be combined with kafka.stop-at-end, which ignores new "
          "partitions");
    }
    if (!options_.checkpoint_dir.empty()) return {};
    if (kafka.skips_deleted) return InvalidArgument("kafka.skip-deleted requires --checkpoint-dir");
    if (kafka.starts_at_latest && stops_at_end) {
      return InvalidArgument(
          "kafka.start-at latest with kafka.stop-at-end requires --checkpoint-dir: no run would "
          "read anything");
    }
    if (!stops_at_end && !Has("kafka.start-at")) {
      return InvalidArgument(
          "a Kafka topic requires --checkpoint-dir, or each restart would create all its tasks "
          "again. To run without checkpoints, set --kafka.start-at to earliest or latest");
    }
    return {};
  }

  Status CheckTarget() const {
    const MappingOptions& m = options_.mapping;
    const std::string other = FirstWith(m.is_app_engine ? "http." : "app-engine.");
    if (!other.empty()) {
      return InvalidArgument("{} does not apply to target.type {}", other,
                             m.is_app_engine ? "app-engine" : "http");
    }
    if (m.url.empty()) {
      return InvalidArgument("--{} is required",
                             m.is_app_engine ? "app-engine.relative-uri" : "http.url");
    }
    if (!m.oidc_email.empty() && !m.oauth_email.empty()) {
      return InvalidArgument(
          "http.oidc.service-account-email and http.oauth.service-account-email are mutually "
          "exclusive");
    }
    if (!m.oidc_audience.empty() && m.oidc_email.empty()) {
      return InvalidArgument("http.oidc.audience requires http.oidc.service-account-email");
    }
    if (!m.oauth_scope.empty() && m.oauth_email.empty()) {
      return InvalidArgument("http.oauth.scope requires http.oauth.service-account-email");
    }
    for (const auto& [key, value] : given_) {
      if ((key.starts_with("http.o")) && IsBlank(value)) return InvalidArgument("{} is blank", key);
    }
    return {};
  }

  Status CheckBody() const {
    const MappingOptions& m = options_.mapping;
    if ((m.body_format == "template") != Has("body.template")) {
      return InvalidArgument("body.template and body.format template must be used together");
    }
    if ((m.body_format == "raw") != Has("body.field")) {
      return InvalidArgument("body.field and body.format raw must be used together");
    }
    return {};
  }

  Status CheckSink() const {
    const bool is_staged = options_.sink_options.is_exactly_once();
    const std::string_view guarantee = sink::KeyOf(&sink::SinkDraft::set_guarantee);
    const std::string staged_key = FirstWith("sink.staged.");
    if (!is_staged && !staged_key.empty()) {
      return InvalidArgument("{} requires {} exactly-once", staged_key, guarantee);
    }
    if (Has("checkpoint-interval") && options_.checkpoint_dir.empty()) {
      return InvalidArgument(
          "checkpoint-interval requires --checkpoint-dir: without it there are no checkpoints");
    }
    if (is_staged && options_.checkpoint_dir.empty()) {
      return InvalidArgument("{} exactly-once requires --checkpoint-dir", guarantee);
    }
    if (is_staged && options_.failure_policy != "fail") {
      return InvalidArgument(
          "on-failure {} cannot be combined with exactly-once, which requires fail",
          options_.failure_policy);
    }
    if (!options_.has_startup_guard && !is_staged && options_.failure_policy == "fail") {
      return InvalidArgument(
          "{} false requires exactly-once or another on-failure: with fail, the first refused "
          "record ends the run",
          sink::KeyOf(&sink::WriterOptions::Builder::set_startup_guard));
    }
    if ((options_.failure_policy == "dead-letter-file") != !options_.dead_letter_file.empty()) {
      return InvalidArgument(
          "dead-letter-file and on-failure dead-letter-file must be used together");
    }
    if ((options_.failure_policy == "dead-letter-topic") !=
        options_.dead_letter_topic.has_value()) {
      return InvalidArgument(
          "dead-letter-topic and on-failure dead-letter-topic must be used together");
    }
    return {};
  }

  const GivenOptions& given_;
  const RunnerOptions& options_;
};

}  // namespace

bool HasPubsubEndpoint(const GivenOptions& given) {
  return std::any_of(given.begin(), given.end(),
                     [](const auto& option) { return IsEndpointKey(option.first); });
}

Status CheckRules(const GivenOptions& given, const RunnerOptions& options) {
  SLUICE_RETURN_IF_ERROR(Checker(given, options).Check());
  SLUICE_ASSIGN_OR_RETURN(const sink::SinkSettings settings, ToSinkSettings(options));
  const MappingOptions& mapping = options.mapping;
  const bool has_token = !mapping.oidc_email.empty() || !mapping.oauth_email.empty();
  if (has_token && mapping.url.starts_with("http://") && sink::UsesGoogle(settings)) {
    return InvalidArgument(
        "http.url must begin with https://: Google's Cloud Tasks refuses an OIDC or OAuth token "
        "for an http:// URL");
  }
  return {};
}

}  // namespace sluice::sink_runner
