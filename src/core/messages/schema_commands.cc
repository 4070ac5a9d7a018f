// SPDX-License-Identifier: Apache-2.0
// Schemas as resources: create, get, list, commit, roll back, delete.
#include <utility>

#include "core/messages/lookup.h"
#include "core/messages/machine.h"
#include "core/messages/state.h"
#include "core/messages/topic_commands.h"

namespace sluice::core {
namespace {

// Revision ids must differ only within one schema; the first one has no meaning.
std::uint32_t FirstRevisionId(const SchemaName& name, Incarnation incarnation) {
  std::uint64_t hash = 14695981039346656037u + incarnation;
  for (const char c : name.ToString())
    hash = (hash ^ static_cast<unsigned char>(c)) * 1099511628211u;
  return static_cast<std::uint32_t>(hash >> 32);
}

// With only the latest revision: all of them can be megabytes.
Schema WithLatestRevision(const Schema& schema) {
  Schema listed{
      .name = schema.name, .type = schema.type, .next_id = schema.next_id, .policy = schema.policy};
  listed.revisions.push_back(schema.latest());
  return listed;
}

// Records the changed schema and updates the topics that use it.
void RecordSchema(MessageState& s, const SchemaName& name, const Schema& schema) {
  s.ledger.PutSchema(schema);
  for (const auto& [topic_name, topic] : s.topics) {
    const auto& settings = topic->topic->config.schema;
    if (settings && settings->schema == name) UpdateAcceptedSchema(s, *topic);
  }
}

}  // namespace

StatusOr<Schema> MessageMachine::CreateSchema(const SchemaName& name, SchemaDraft draft, Time now) {
  MessageState& s = *state_;
  s.Observe(now);
  if (s.schemas.contains(name)) return AlreadyExists("schema \"{}\" exists", name.ToString());
  if (s.schemas.size() >= s.limits.schemas_max) {
    return ResourceExhausted("there are {} schemas; the limit is {} (limits.schemas_max)",
                             s.schemas.size(), s.limits.schemas_max);
  }
  Schema& schema = s.schemas[name] = MakeSchema(name.ToString(), std::move(draft),
                                                FirstRevisionId(name, s.next_incarnation++), s.now);
  RecordSchema(s, name, schema);
  return schema;
}

StatusOr<Schema> MessageMachine::GetSchema(const SchemaName& name) const {
  SLUICE_ASSIGN_OR_RETURN(const Schema* schema, FindSchema(*state_, name));
  return *schema;
}

std::vector<Schema> MessageMachine::ListSchemas(std::string_view project, std::string_view after_id,
                                                std::size_t count_max) const {
  return ListOf<Schema>(state_->schemas, SchemaName{std::string(project), std::string(after_id)},
                        count_max, WithLatestRevision);
}

StatusOr<Schema> MessageMachine::CommitSchema(const SchemaName& name, SchemaDraft draft, Time now) {
  state_->Observe(now);
  SLUICE_ASSIGN_OR_RETURN(Schema * schema, FindSchema(*state_, name));
  SLUICE_RETURN_IF_ERROR(CommitRevision(std::move(draft), state_->now, schema));
  RecordSchema(*state_, name, *schema);
  return *schema;
}

StatusOr<Schema> MessageMachine::RollbackSchema(const SchemaName& name, std::string_view revision,
                                                Time now) {
  state_->Observe(now);
  SLUICE_ASSIGN_OR_RETURN(Schema * schema, FindSchema(*state_, name));
  SLUICE_RETURN_IF_ERROR(RollbackTo(revision, state_->now, schema));
  RecordSchema(*state_, name, *schema);
  return *schema;
}

StatusOr<Schema> MessageMachine::DeleteSchemaRevision(const SchemaName& name,
                                                      std::string_view revision) {
  SLUICE_ASSIGN_OR_RETURN(Schema * schema, FindSchema(*state_, name));
  SLUICE_RETURN_IF_ERROR(DeleteRevision(revision, schema));
  RecordSchema(*state_, name, *schema);
  return *schema;
}

Status MessageMachine::DeleteSchema(const SchemaName& name) {
  MessageState& s = *state_;
  SLUICE_RETURN_IF_ERROR(FindSchema(s, name).status());
  s.schemas.erase(name);
  s.ledger.EraseSchema(name);
  for (const auto& [topic_name, topic] : s.topics) {
    auto& settings = topic->topic->config.schema;
    if (!settings || settings->schema != name) continue;
    settings->is_schema_deleted = true;
    s.ledger.PutTopic(*topic->topic);
    UpdateAcceptedSchema(s, *topic);
  }
  return absl::OkStatus();
}

}  // namespace sluice::core
