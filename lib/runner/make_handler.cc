// SPDX-License-Identifier: Apache-2.0
#include "runner/make_handler.h"

#include <google/pubsub/v1/pubsub.pb.h>

#include <string>
#include <utility>

#include "runner/dead_letter_file.h"
#include "sluice/sink/pubsub_dead_letter_queue.h"

namespace sluice::runner {
namespace {

/// Makes a dead letter of the unchanged record.
void FillMessage(const Record& record, google::pubsub::v1::PubsubMessage* message) {
  message->set_data(record.text);
  if (record.is_too_long) (*message->mutable_attributes())["dlq-is-cut"] = "true";
  if (record.kafka != nullptr) {  // its key and headers need not be valid attributes
    auto& attributes = *message->mutable_attributes();
    attributes["kafka-topic"] = record.kafka->topic;
    attributes["kafka-partition"] = std::to_string(record.kafka->partition);
    attributes["kafka-offset"] = std::to_string(record.kafka->offset);
  }
  if (record.message == nullptr) return;
  message->set_ordering_key(record.message->ordering_key);
  for (const auto& [name, value] : record.message->attributes) {
    (*message->mutable_attributes())[name] = value;
  }
}

StatusOr<sink::PubSubDeadLetterSettings> TopicSettings(const RunnerOptions& options) {
  sink::PubSubDeadLetterSettings::Builder builder;
  builder.topic(options.dead_letter_topic->project, options.dead_letter_topic->id);
  SLUICE_RETURN_IF_ERROR(options.messages_at.ApplyTo(&builder));
  return builder.Build();
}

}  // namespace

StatusOr<std::unique_ptr<sink::FailedTaskHandler>> MakeHandler(
    const RunnerOptions& options, env::FileSystem& files, const OriginOf& origin,
    std::function<const Record&()> record, const Warn& warn) {
  if (options.failure_policy == "drop") return DropRecords(origin, warn);
  const bool is_table = !options.postgres.table.empty();
  if (options.failure_policy == "dead-letter-file") {
    return sink::SendToDeadLetterQueue(MakeDeadLetterFile(
        files, options.dead_letter_file, origin, std::move(record), /*keeps_records=*/is_table));
  }
  SLUICE_ASSIGN_OR_RETURN(sink::PubSubDeadLetterSettings settings, TopicSettings(options));
  auto letters = sink::MakePubSubDeadLetterQueue(
      std::move(settings),
      [current = std::move(record)](google::pubsub::v1::PubsubMessage* message) {
        FillMessage(current(), message);
      });
  // The dead letters of a table are retried, so they are logged only once they are stored.
  if (!is_table) letters = LogAndForward(std::move(letters), origin, warn);
  return sink::SendToDeadLetterQueue(std::move(letters));
}

}  // namespace sluice::runner
