// SPDX-License-Identifier: Apache-2.0
#pragma once

// Caches the parsed schemas of topics for validating messages. The engine detects outdated entries:
// a publish then needs a second command.
//
// Threading: thread-safe.

#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "api/schemas/message_schema.h"
#include "core/messages/machine.h"
#include "google/pubsub/v1/pubsub.pb.h"
#include "sluice/env/mutex.h"

namespace sluice::api {

/// The schema revisions that messages of a topic may match. Immutable.
struct TopicSchemas {
  core::AcceptedSchema stamp;
  std::vector<std::shared_ptr<const MessageSchema>> schemas;  // in the order of `stamp`
};

/// Errors: those of ParseSchema.
StatusOr<std::shared_ptr<const TopicSchemas>> ParseTopicSchemas(
    const core::SchemaCheckNeeded& needs);

/// Returns the matching revision of each message. Errors: INVALID_ARGUMENT naming the first message
/// that matches none.
StatusOr<std::vector<std::string>> ValidateMessages(
    const TopicSchemas& accepted,
    const google::protobuf::RepeatedPtrField<google::pubsub::v1::PubsubMessage>& messages);

class SchemaCache {
 public:
  /// Never null; without schemas if there is no entry.
  [[nodiscard]] std::shared_ptr<const TopicSchemas> Find(std::string_view topic) const;
  void Set(std::string_view topic, std::shared_ptr<const TopicSchemas> accepted);

 private:
  static constexpr std::size_t kTopicsMax = 1000;

  mutable env::Mutex mutex_;
  absl::flat_hash_map<std::string, std::shared_ptr<const TopicSchemas>> topics_
      ABSL_GUARDED_BY(mutex_);
};

}  // namespace sluice::api
