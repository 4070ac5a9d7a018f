// SPDX-License-Identifier: Apache-2.0
#include "schema_reader.h"

#include <utility>

#include "api/schemas/message_schema.h"
#include "base/message_names.h"

namespace sluice::consumer {
namespace {

/// The name of the revision in the form of the API. The attributes may be a publisher's own.
StatusOr<std::string> RevisionOf(const Message& message) {
  const std::string_view name = message.Header(kSchemaNameHeader).value_or("");
  const std::string_view revision = message.Header(kSchemaRevisionHeader).value_or("");
  if (const Status status = SchemaName::Parse(name).status(); !status.ok()) {
    return InvalidArgument("the message names no schema: {}", sluice::Message(status));
  }
  if (revision.empty() || revision.find_first_of("@/") != std::string_view::npos) {
    return InvalidArgument("the message names no revision of {}", name);
  }
  return fmt::format("{}@{}", name, revision);
}

}  // namespace

StatusOr<nlohmann::json> AvroReader::ReadBinary(const Message& message) {
  SLUICE_ASSIGN_OR_RETURN(const std::string name, RevisionOf(message));
  SLUICE_ASSIGN_OR_RETURN(const Types types, TypesOf(name));
  return api::ReadAvroBinary(*types, message.data());
}

StatusOr<AvroReader::Types> AvroReader::TypesOf(const std::string& name) {
  env::MutexLock lock(mutex_);
  if (revisions_.size() >= kRevisionsMax && !revisions_.contains(name)) revisions_.clear();
  std::shared_ptr<Revision>& entry = revisions_[name];
  if (entry == nullptr) entry = std::make_shared<Revision>();
  const std::shared_ptr<Revision> revision = entry;  // survives a clearing of the map
  if (revision->is_requested) {
    while (revision->is_requested) loaded_.Wait(mutex_);
    return revision->types;
  }
  const bool is_known = revision->types.ok() ? *revision->types != nullptr
                                             : broker_.timers().Now() < revision->retry_at;
  if (is_known) return revision->types;
  revision->is_requested = true;
  lock.Unlock();
  StatusOr<Types> types = Request(name);
  lock.Lock();
  revision->is_requested = false;
  revision->types = std::move(types);
  revision->retry_at = env::After(broker_.timers().Now(), kRetryDelay);
  loaded_.NotifyAll();
  return revision->types;
}

StatusOr<AvroReader::Types> AvroReader::Request(const std::string& name) {
  const StatusOr<pubsub::Schema> schema = broker_.GetSchema(name);
  if (schema.status().code() == absl::StatusCode::kNotFound) {
    return InvalidArgument("the schema of the message does not exist: {}", name);
  }
  if (!schema.ok()) {
    warn_(fmt::format("cannot read the schema {}, so its messages will be redelivered: {}", name,
                      sluice::Message(schema.status())));
    return schema.status();
  }
  if (schema->type() != pubsub::Schema::AVRO) {
    return InvalidArgument("{} is not in Avro; the handler needs the type that it defines", name);
  }
  if (schema->definition().size() > api::kSchemaBytesMax) {
    return InvalidArgument("{} has {} bytes; the limit is {}", name, schema->definition().size(),
                           api::kSchemaBytesMax);
  }
  SLUICE_ASSIGN_OR_RETURN(api::AvroTypes types, api::ReadAvroTypes(schema->definition()));
  return std::make_shared<const api::AvroTypes>(std::move(types));
}

}  // namespace sluice::consumer
