// SPDX-License-Identifier: Apache-2.0
#include "config/limit_options.h"

#include <utility>

namespace sluice::config {
namespace {

constexpr std::int64_t kMebibyte = 1 << 20;

}  // namespace

void AddTaskLimits(std::vector<Option>* table) {
  using O = ServerOptions;
  using L = core::TaskLimits;
  const auto add = [&](Option option) { table->push_back(std::move(option)); };
  add(NumberOption("limits.dispatches_per_second_max", 0.001, 1e9,
                   "Highest rate a queue may ask for.", &O::limits, &L::dispatches_per_second_max));
  add(IntegerOption("limits.concurrent_dispatches_max", 1, 1'000'000,
                    "Highest concurrency a queue may ask for.", &O::limits,
                    &L::concurrent_dispatches_max));
  add(DurationOption("limits.schedule_ahead_max", absl::Seconds(1), absl::Hours(24 * 3650),
                     "How far ahead a task may be scheduled.", &O::limits, &L::schedule_ahead_max));
  add(DurationOption("limits.queue_name_reservation", absl::ZeroDuration(), absl::Hours(24 * 365),
                     "How long the name of a deleted queue cannot be used again.", &O::limits,
                     &L::queue_name_reservation));
  add(DurationOption("limits.tombstone_ttl_default", absl::Hours(1), absl::Hours(24 * 9),
                     "How long the name of an ended task stays taken, where a queue does not say.",
                     &O::limits, &L::tombstone_ttl_default));
  add(DurationOption("limits.derived_burst_span", absl::ZeroDuration(), absl::Seconds(10),
                     "A queue's burst is what its rate gives in this time, at least 10.",
                     &O::limits, &L::derived_burst_span));
  add(IntegerOption("limits.queues_max", 1, 10'000'000, "Queues of all locations together.",
                    &O::limits, &L::queues_max));
  add(IntegerOption("limits.in_flight_max", 1, 1'000'000,
                    "Attempts of all queues under way at once; a queue starts none while it has "
                    "eight times what is left.",
                    &O::limits, &L::in_flight_max));
  add(IntegerOption("limits.in_flight_bytes_max", kMebibyte, std::int64_t{1} << 40,
                    "Bytes of task bodies of those attempts.", &O::limits,
                    &L::in_flight_bytes_max));
  add(IntegerOption("limits.window_rows_max", 1, 1'000'000,
                    "Schedule entries kept in memory for each queue.", &O::limits,
                    &L::window_rows_max));
  add(IntegerOption("limits.window_rows_low", 0, 1'000'000,
                    "Below this many the next part of a schedule is read.", &O::limits,
                    &L::window_rows_low));
  add(IntegerOption("limits.prefetch_rows_max", 1, 100'000,
                    "Task bodies read ahead for each queue.", &O::limits, &L::prefetch_rows_max));
  add(IntegerOption("limits.dead_letters_max", 0, 10'000'000,
                    "Tasks that used up their attempts, kept in each queue; 0 keeps none.",
                    &O::limits, &L::dead_letters_max));
  add(IntegerOption("limits.dead_letter_bytes_max", 0, std::int64_t{1} << 40,
                    "The same in bytes of requests; the oldest go first.", &O::limits,
                    &L::dead_letter_bytes_max));
  add(DurationOption("limits.dead_letter_ttl", absl::Seconds(1), absl::Hours(24 * 3650),
                     "How long such a task is kept.", &O::limits, &L::dead_letter_ttl));
  add(IntegerOption("limits.purge_rows_max", 1, 100'000,
                    "Purged or expired tasks removed in one step.", &O::limits,
                    &L::purge_rows_max));
}

void AddMessaging(std::vector<Option>* table) {
  using O = ServerOptions;
  using L = core::MessageLimits;
  using P = front::PubsubOptions;
  constexpr Duration kRetentionMax = absl::Hours(24 * 31);  // the maximum of the API
  const auto add = [&](Option option) { table->push_back(std::move(option)); };
  add(SwitchOption("pubsub.strict_modack_range",
                   "Refuse to set an acknowledgement deadline of 1 to 9 seconds by a unary call.",
                   &O::pubsub, &P::is_modack_range_strict));
  add(ChoiceOption("pubsub.ack_failure_status", "FAILED_PRECONDITION|INVALID_ARGUMENT",
                   "Status of a failed acknowledgement under exactly-once delivery; the latter is "
                   "Google's.",
                   &O::pubsub, &P::is_ack_failure_invalid_argument));
  add(DurationOption(
      "pubsub.pull_wait", absl::ZeroDuration(), absl::Hours(1),
      "How long a pull waits for a first message, at most; under virtual time it never "
      "waits.",
      &O::pubsub, &P::pull_wait));
  add(DurationOption(
      "pubsub.stream_life", absl::ZeroDuration(), absl::Hours(24 * 7),
      "A stream this old is ended with UNAVAILABLE, and its client opens a new one; 0s: "
      "never.",
      &O::message_limits, &L::stream_life));
  add(DurationOption("pubsub.topic_retention_default", absl::ZeroDuration(), kRetentionMax,
                     "How long a topic that asks for no retention keeps messages for seeks.",
                     &O::message_limits, &L::topic_retention_default));
  add(DurationOption("pubsub.retention_max", absl::Minutes(1), kRetentionMax,
                     "No message is kept longer, whatever its topic and subscriptions ask for.",
                     &O::message_limits, &L::retention_max));
  add(IntegerOption("limits.topics_max", 1, 10'000'000, "Topics of all projects together.",
                    &O::message_limits, &L::topics_max));
  add(IntegerOption("limits.subscriptions_max", 1, 10'000'000,
                    "Subscriptions of all projects together.", &O::message_limits,
                    &L::subscriptions_max));
  add(IntegerOption("limits.snapshots_max", 1, 10'000'000, "Snapshots of all projects together.",
                    &O::message_limits, &L::snapshots_max));
  add(IntegerOption("limits.schemas_max", 1, 10'000'000, "Schemas of all projects together.",
                    &O::message_limits, &L::schemas_max));
  add(IntegerOption("limits.publish_bytes_max", 1024, 20 * kMebibyte,
                    "Bytes of all messages of one publish.", &O::pubsub, &P::publish_bytes_max));
  add(IntegerOption("limits.leased_per_subscription_max", 1, 10'000'000,
                    "Messages that receivers of a subscription have, or that wait to come again; "
                    "above it none is delivered for the first time.",
                    &O::message_limits, &L::held_max));
  add(IntegerOption("limits.outstanding_per_stream_max", 0, 10'000'000,
                    "Messages one stream may have unacknowledged, whatever it asks for; 0: as it "
                    "asks.",
                    &O::message_limits, &L::outstanding_per_stream_max));
  add(IntegerOption("limits.unsent_per_stream_bytes_max", 65'536, std::int64_t{1} << 30,
                    "Bytes of messages that wait for a client to read its stream; at least one "
                    "response goes.",
                    &O::message_limits, &L::unwritten_bytes_max));
  add(IntegerOption("limits.pushes_per_subscription_max", 1, 100'000,
                    "Requests one push endpoint gets at once.", &O::message_limits, &L::push,
                    &core::PushWindowOptions::most));
}

}  // namespace sluice::config
