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
#include "sluice/time.h"

namespace sluice::runner {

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
  std::string body_format = "record";  // record, template, form-urlencoded, raw
  std::string body_template;           // T
  std::string body_field;              // raw
};

/// The options `sink.*`. Unset ones have the library's default.
struct SinkOptions {
  bool is_exactly_once = false;
  std::optional<int> max_in_flight;
  std::optional<int> channels;
  std::optional<Duration> initial_backoff, max_backoff;
  std::optional<int> max_attempts;
  std::optional<Duration> not_found_initial_backoff, not_found_max_backoff;
  std::optional<int> not_found_max_attempts;
  std::optional<Duration> queue_wake_time;
  std::optional<bool> per_destination_metrics;
  bool has_startup_guard = true;
  std::optional<Duration> name_retention, clock_skew_allowance, request_timeout;
  std::optional<int> max_staged_tasks;
  std::optional<std::int64_t> max_staged_bytes;
  std::optional<bool> verify_queue_retention;
  std::optional<std::string> expired_envelope_policy;
};

/// Address and credentials of a service. All empty: Google's service with default credentials.
struct ServicePlace {
  std::string endpoint;  // host:port, or a URL
  bool is_tls = false;   // also set by https://
  std::string tls_root_file;
  std::string key_file;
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

struct RunnerOptions {
  std::vector<std::string> from;
  std::string subscription;  // projects/P/subscriptions/S when that is the source
  std::string queue;
  ServicePlace tasks_at;
  std::string emulator_endpoint;  // of tasks
  ServicePlace messages_at;       // of the subscription and the dead-letter topic
  Duration ack_deadline = absl::Seconds(60);
  std::int64_t messages_max = 10'000;  // outstanding
  std::int64_t message_bytes_max = std::int64_t{64} << 20;
  std::string checkpoint_dir;
  Duration checkpoint_interval = absl::Seconds(10);
  std::string failure_policy = "fail";  // fail, drop, dead-letter-file, dead-letter-topic
  std::string dead_letter_file;
  std::optional<TopicName> dead_letter_topic;
  KafkaOptions kafka;
  MappingOptions mapping;
  SinkOptions sink;
};

/// Unparsed values by key; a key may repeat (`from`).
using GivenOptions = std::vector<std::pair<std::string, std::string>>;

}  // namespace sluice::runner
