// SPDX-License-Identifier: Apache-2.0
#include "api/pubsub/schema_cache.h"

#include <utility>

#include "api/errors.h"
#include "api/schemas/parse_schema.h"

namespace sluice::api {

StatusOr<std::shared_ptr<const TopicSchemas>> ParseTopicSchemas(
    const core::SchemaCheckNeeded& needs) {
  auto accepted = std::make_shared<TopicSchemas>();
  accepted->stamp = needs.accepted_schema;
  for (const core::SchemaRevision& revision : needs.revisions) {
    SLUICE_ASSIGN_OR_RETURN(std::unique_ptr<const MessageSchema> schema,
                            ParseSchema(needs.type, revision.definition));
    accepted->schemas.push_back(std::move(schema));
  }
  return std::shared_ptr<const TopicSchemas>(std::move(accepted));
}

StatusOr<std::vector<std::string>> ValidateMessages(
    const TopicSchemas& accepted,
    const google::protobuf::RepeatedPtrField<google::pubsub::v1::PubsubMessage>& messages) {
  std::vector<std::string> revisions;
  if (accepted.schemas.empty()) return revisions;
  const SchemaEncoding encoding = accepted.stamp.encoding == core::MessageEncoding::kJson
                                      ? SchemaEncoding::kJson
                                      : SchemaEncoding::kBinary;
  for (int i = 0; i < messages.size(); ++i) {
    Status failure;
    for (std::size_t n = accepted.schemas.size(); n-- > 0;) {
      const Status status = accepted.schemas[n]->Validate(messages[i].data(), encoding);
      if (status.ok()) {
        revisions.push_back(accepted.stamp.revisions[n]);
        break;
      }
      if (failure.ok()) failure = status;  // report the error of the latest revision
    }
    if (revisions.size() == static_cast<std::size_t>(i) + 1) continue;
    const std::string field = fmt::format("messages[{}].data", i);
    return AtField(field, InvalidArgument("{} is not a valid message of schema {}: {}", field,
                                          accepted.stamp.schema, Message(failure)));
  }
  return revisions;
}

std::shared_ptr<const TopicSchemas> SchemaCache::Find(std::string_view topic) const {
  static const auto kNone = std::make_shared<const TopicSchemas>();
  const env::MutexLock lock(mutex_);
  const auto found = topics_.find(absl::string_view(topic.data(), topic.size()));
  return found == topics_.end() ? kNone : found->second;
}

void SchemaCache::Set(std::string_view topic, std::shared_ptr<const TopicSchemas> accepted) {
  const env::MutexLock lock(mutex_);
  if (accepted->schemas.empty()) {
    topics_.erase(std::string(topic));
    return;
  }
  if (topics_.size() >= kTopicsMax) topics_.clear();
  topics_[std::string(topic)] = std::move(accepted);
}

}  // namespace sluice::api
