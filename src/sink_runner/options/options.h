// SPDX-License-Identifier: Apache-2.0
#pragma once

// The options of a run of `sluice sink`, as values. option_table.h has their keys.

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/message_names.h"
#include "sink/src/service_location.h"
#include "sink/src/sink_option_table.h"
#include "sink_runner/options/input_options.h"
#include "sluice/time.h"

namespace sluice::sink_runner {

using HeaderList = std::vector<std::pair<std::string, std::string>>;

/// How a record becomes a task. Texts marked T are templates (template_text.h).
struct MappingOptions {
  bool is_app_engine = false;
  std::string url;  // T; the relative URI with app-engine
  std::string method = "POST";
  HeaderList headers;  // values T
  std::string oidc_email;
  std::string oidc_audience;
  std::string oauth_email;
  std::string oauth_scope;
  std::string service;  // app-engine routing
  std::string version;
  std::string instance;
  std::string schedule_time;  // T; RFC 3339 or seconds since the epoch; empty: at once
  std::string task_id;        // T; the task's name is its digest; empty: the service names the task
  std::string body_format = "record";                 // record, template, form-urlencoded, raw
  bool is_body_format_given = false;                  // the user has asked for a body
  std::string body_template;                          // T
  std::string body_field;                             // raw
  Duration dispatch_deadline = absl::ZeroDuration();  // zero: the service's default
};

/// The options `kafka.*`.
struct KafkaOptions {
  std::string topic;  // set when that is the source
  std::string brokers;
  std::string properties_file;
  bool starts_at_latest = false;
  bool stops_at_end = false;
  bool skips_deleted = false;
  Duration discovery_interval = absl::Seconds(30);
};

/// The options `postgres.*`.
struct PostgresOptions {
  std::string table;  // set when that is the source
  std::string url;
  std::string password_file;
  bool deletes_rows = false;
  bool key_grows = false;
  std::int64_t batch_rows = 1000;
  Duration poll_interval = absl::Milliseconds(100);
};

struct RunnerOptions {
  std::vector<std::string> from;
  std::string subscription;  // projects/P/subscriptions/S when that is the source
  InputOptions input;
  bool stops_when_empty = false;  // of any source but files
  bool is_dry_run = false;
  std::string queue;
  sink::ServiceLocation tasks_at;
  sink::ServiceLocation messages_at;  // of the subscription and the dead-letter topic
  Duration ack_deadline = absl::Seconds(60);
  std::int64_t messages_max = 10'000;  // outstanding
  std::int64_t message_bytes_max = std::int64_t{64} << 20;
  std::string checkpoint_dir;
  Duration checkpoint_interval = absl::Seconds(10);
  std::string failure_policy = "fail";  // fail, drop, dead-letter-file, dead-letter-topic
  std::string dead_letter_file;
  std::optional<TopicName> dead_letter_topic;
  KafkaOptions kafka;
  PostgresOptions postgres;
  MappingOptions mapping;
  sink::SinkDraft sink_options;
  /// Not in `sink_options`: the run has its own guard (run_state.h).
  bool has_startup_guard = true;
  /// Transient failures of the service are retried without a limit.
  bool waits_for_service = false;
  bool is_retry_limit_given = false;  // sink.recovery.max-attempts
  std::string listen;  // the address of the metrics and the health check; empty: none

  [[nodiscard]] bool keeps_dead_letters() const {
    return failure_policy.starts_with("dead-letter");
  }
};

/// Unparsed values by key; a key may occur several times (`from`).
using GivenOptions = std::vector<std::pair<std::string, std::string>>;

}  // namespace sluice::sink_runner
