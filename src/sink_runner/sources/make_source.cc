// SPDX-License-Identifier: Apache-2.0
#include "sink_runner/sources/make_source.h"

#include <algorithm>
#include <utility>

#include "sink_runner/sources/file_source.h"
#include "sink_runner/sources/kafka_source.h"
#include "sink_runner/sources/subscription_source.h"
#include "sink_runner/sources/text_input.h"

namespace sluice::sink_runner {

bool HasEnd(const RunnerOptions& options) {
  if (!options.kafka.topic.empty()) return options.kafka.stops_at_end;
  if (!options.subscription.empty() || !options.postgres.table.empty())
    return options.stops_when_empty;
  return std::ranges::all_of(options.from, IsRegularFile);
}

bool StartsOver(const RunnerOptions& options) {
  return options.checkpoint_dir.empty() && options.kafka.topic.empty() &&
         options.subscription.empty() && options.postgres.table.empty() && HasEnd(options);
}

StatusOr<std::unique_ptr<RecordSource>> MakeSource(const RunnerOptions& options,
                                                   std::function<void(std::string_view)> warn,
                                                   std::function<bool()> expects_more) {
  if (!options.kafka.topic.empty()) {
    SLUICE_ASSIGN_OR_RETURN(std::unique_ptr<RecordSource> topic,
                            KafkaSource::Make(options.kafka, warn));
    return topic;
  }
  if (options.subscription.empty()) {
    SLUICE_ASSIGN_OR_RETURN(std::unique_ptr<RecordSource> files,
                            FileSource::Make(options.from, options.input, std::move(warn)));
    return files;
  }
  const sink::ServiceLocation& service = options.messages_at;
  SLUICE_ASSIGN_OR_RETURN(
      std::unique_ptr<RecordSource> subscription,
      SubscriptionSource::Make({
          .address = gcp::AddressOf({.host_port = service.endpoint,
                                     .is_tls = service.is_tls,
                                     .tls_root_file = service.tls_root_file,
                                     .key_file = service.key_file},
                                    gcp::kPubSubTarget),
          // A lease is extended until the task is created.
          .subscriber = {.subscription = options.subscription,
                         .lease = options.ack_deadline,
                         .held_max = absl::InfiniteDuration(),
                         .messages_max = options.messages_max,
                         .bytes_max = options.message_bytes_max,
                         .warn = std::move(warn)},
          .wants_exactly_once = options.sink_options.is_exactly_once(),
          .stops_when_empty = options.stops_when_empty,
          .holds_failures = options.has_startup_guard && options.failure_policy != "fail",
          .expects_more = std::move(expects_more),
      }));
  return subscription;
}

}  // namespace sluice::sink_runner
