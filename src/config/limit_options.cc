// SPDX-License-Identifier: Apache-2.0
#include "config/limit_options.h"

#include <utility>

namespace sluice::config {
namespace {

constexpr std::int64_t kMebibyte = 1 << 20;

/// For a member of core::TaskLimits that the empty text sets to core::kNoLimit.
Option OptionalTaskLimit(std::string_view key, std::int64_t max, std::string_view help,
                         std::size_t core::TaskLimits::* member) {
  const auto parse = [max](std::string_view text) -> StatusOr<std::size_t> {
    if (text.empty()) return core::kNoLimit;
    SLUICE_ASSIGN_OR_RETURN(const std::int64_t value, ParseInteger(text, 0, max));
    return static_cast<std::size_t>(value);
  };
  const auto show = [](std::size_t value) {
    return value == core::kNoLimit ? std::string() : std::to_string(value);
  };
  return MakeOption(key, OptionKind::kValue, "N", help, parse, show, &ServerOptions::limits,
                    member);
}

}  // namespace

void AddTaskLimits(std::vector<Option>* table) {
  using O = ServerOptions;
  using L = core::TaskLimits;
  const auto add = [&](Option option) { table->push_back(std::move(option)); };
  add(RateOption("limits.dispatches_per_second_max", 0.001, 1e9, "Maximum rate limit of a queue.",
                 &O::limits, &L::dispatches_per_second_max));
  add(IntegerOption("limits.concurrent_dispatches_max", 1, 1'000'000,
                    "Maximum concurrency limit of a queue.", &O::limits,
                    &L::concurrent_dispatches_max));
  add(OptionalDurationOption("limits.schedule_ahead_max", absl::Seconds(1), absl::Hours(24 * 3650),
                             "How far ahead a task may be scheduled. By default, the limit is its "
                             "queue's task_ttl minus one day, and at least 30d.",
                             &O::limits, &L::schedule_ahead_max));
  add(DurationOption("limits.queue_name_reservation", absl::ZeroDuration(), absl::Hours(24 * 365),
                     "How long after you delete a queue its name cannot be reused.", &O::limits,
                     &L::queue_name_reservation));
  add(DurationOption("limits.tombstone_ttl_default", absl::Hours(1), absl::Hours(24 * 9),
                     "How long a finished task's name stays reserved to prevent duplicates, unless "
                     "its queue sets tombstone_ttl.",
                     &O::limits, &L::tombstone_ttl_default));
  add(DurationOption(
      "limits.derived_burst_span", absl::ZeroDuration(), absl::Seconds(10),
      "A queue's default burst size is its rate times this duration, and at least 10.", &O::limits,
      &L::derived_burst_span));
  add(IntegerOption("limits.queues_max", 1, 10'000'000,
                    "Maximum number of queues in all locations.", &O::limits, &L::queues_max));
  add(IntegerOption(
      "limits.in_flight_max", 1, 1'000'000,
      "Maximum attempts in flight in all queues. The last 20% is reserved for receivers that are "
      "responding. One receiver can use at most 89% of what the others leave free.",
      &O::limits, &L::in_flight_max));
  add(IntegerOption("limits.in_flight_bytes_max", kMebibyte, std::int64_t{1} << 40,
                    "Maximum total size of the task bodies in flight, in bytes. Pushes have a "
                    "separate limit of the same size. The default shrinks below 2 GiB of memory.",
                    &O::limits, &L::in_flight_bytes_max));
  add(IntegerOption(
      "limits.window_rows_max", 1, 1'000'000,
      "How many of a queue's upcoming tasks are tracked in memory. The rest wait on disk.",
      &O::limits, &L::window_rows_max));
  add(IntegerOption(
      "limits.window_rows_low", 0, 1'000'000,
      "Read more of a queue's upcoming tasks from disk when fewer than this many are in memory.",
      &O::limits, &L::window_rows_low));
  add(IntegerOption("limits.prefetch_rows_max", 1, 100'000,
                    "How many task bodies each queue reads from disk ahead of time.", &O::limits,
                    &L::prefetch_rows_max));
  add(OptionalTaskLimit(
      "limits.dead_letters_max", 10'000'000,
      "Maximum number of dead letters (tasks that ran out of retries or expired) per queue. Use 0 "
      "to keep none. There is no limit by default, except for 10,000 with in_memory.",
      &L::dead_letters_max));
  add(OptionalTaskLimit("limits.dead_letter_bytes_max", std::int64_t{1} << 40,
                        "Maximum bytes of dead letters per queue. To make room, Sluice deletes the "
                        "oldest dead letter of the key that uses the most. There is no limit by "
                        "default, except for 256 MiB with in_memory.",
                        &L::dead_letter_bytes_max));
  add(DurationOption("limits.dead_letter_ttl", absl::Seconds(1), absl::Hours(24 * 3650),
                     "How long a dead letter is kept.", &O::limits, &L::dead_letter_ttl));
  add(SwitchOption(
      "limits.purge_frees_names",
      "For tests: a purge also frees the names of finished tasks and deletes the dead letters.",
      &O::limits, &L::is_purge_complete));
  add(IntegerOption("limits.purge_rows_max", 1, 100'000,
                    "How many purged or expired tasks are removed in one batch.", &O::limits,
                    &L::purge_rows_max));
  add(DurationOption(
      "history.retention", absl::ZeroDuration(), absl::Hours(24 * 3650),
      "How long the history keeps a finished task; 0s turns the history off and erases it.",
      &O::limits, &L::history_retention));
  add(IntegerOption(
      "history.bytes_max", 0, std::int64_t{1} << 40,
      "Maximum size of the history of all queues together. With in_memory, the default is 8 MiB.",
      &O::limits, &L::history_bytes_max));
}

void AddMessaging(std::vector<Option>* table) {
  using O = ServerOptions;
  using L = core::MessageLimits;
  using P = api::PubsubOptions;
  constexpr Duration kRetentionMax = absl::Hours(24 * 31);  // the maximum of the API
  const auto add = [&](Option option) { table->push_back(std::move(option)); };
  add(SwitchOption("pubsub.strict_modack_range",
                   "Reject ModifyAckDeadline calls that set a deadline of 1 to 9 seconds, as "
                   "strict mode does. Streaming pulls are not affected.",
                   &O::pubsub, &P::is_modack_range_strict));
  add(ChoiceOption("pubsub.ack_failure_status", "FAILED_PRECONDITION|INVALID_ARGUMENT",
                   "Status of a failed acknowledgement under exactly-once delivery. Google returns "
                   "INVALID_ARGUMENT. The first reason in its details changes accordingly.",
                   &O::pubsub, &P::is_ack_failure_invalid_argument));
  add(SwitchOption(
      "pubsub.accept_exports",
      "Accept export and ingestion settings, such as those for BigQuery, so that a configuration "
      "written for Google also works here. Sluice stores them but moves no data.",
      &O::pubsub, &P::accepts_exports));
  add(DurationOption(
      "pubsub.pull_wait", absl::ZeroDuration(), absl::Hours(1),
      "Maximum time that a pull waits for its first message. With virtual_time, pulls never wait.",
      &O::pubsub, &P::pull_wait));
  add(DurationOption("pubsub.stream_life", absl::ZeroDuration(), absl::Hours(24 * 7),
                     "End each streaming pull with UNAVAILABLE after this time, so that its client "
                     "reconnects. Use 0s to keep streams open.",
                     &O::message_limits, &L::stream_life));
  add(DurationOption("pubsub.topic_retention_default", absl::ZeroDuration(), kRetentionMax,
                     "How long a topic keeps messages so that subscriptions can seek back to them, "
                     "unless the topic sets its own retention.",
                     &O::message_limits, &L::topic_retention_default));
  add(DurationOption(
      "pubsub.retention_max", absl::Minutes(1), kRetentionMax,
      "Maximum retention of messages, regardless of the settings of topics and subscriptions.",
      &O::message_limits, &L::retention_max));
  add(IntegerOption("limits.topics_max", 1, 10'000'000, "Maximum number of topics in all projects.",
                    &O::message_limits, &L::topics_max));
  add(IntegerOption("limits.subscriptions_max", 1, 10'000'000,
                    "Maximum number of subscriptions in all projects.", &O::message_limits,
                    &L::subscriptions_max));
  add(IntegerOption("limits.snapshots_max", 1, 10'000'000,
                    "Maximum number of snapshots (saved backlogs) in all projects.",
                    &O::message_limits, &L::snapshots_max));
  add(IntegerOption("limits.jobs_max", 1, 100'000, "Maximum number of jobs in all projects.",
                    &O::jobs_max));
  add(IntegerOption("limits.schemas_max", 1, 10'000'000,
                    "Maximum number of schemas in all projects.", &O::message_limits,
                    &L::schemas_max));
  add(IntegerOption("limits.publish_bytes_max", 1024, 20 * kMebibyte,
                    "Maximum total bytes of the messages in one publish request.", &O::pubsub,
                    &P::publish_bytes_max));
  add(IntegerOption("limits.leased_per_subscription_max", 1, 10'000'000,
                    "Maximum messages per subscription that are leased or waiting for redelivery; "
                    "at the limit, no new message is delivered.",
                    &O::message_limits, &L::held_max));
  add(IntegerOption("limits.outstanding_per_stream_max", 0, 10'000'000,
                    "Maximum unacknowledged messages per streaming pull, even if the client asks "
                    "for more. Use 0 to leave the limit to the client.",
                    &O::message_limits, &L::outstanding_per_stream_max));
  add(IntegerOption("limits.unsent_per_stream_bytes_max", 65'536, std::int64_t{1} << 30,
                    "Maximum bytes to buffer for a streaming client that is slow to read. A single "
                    "response may be larger.",
                    &O::message_limits, &L::unwritten_bytes_max));
  add(IntegerOption("limits.pushes_per_subscription_max", 1, 100'000,
                    "Maximum push requests in flight per subscription.", &O::message_limits,
                    &L::push, &core::PushWindowOptions::most));
}

}  // namespace sluice::config
