// SPDX-License-Identifier: Apache-2.0
#include "front/pubsub/schema_service.h"

#include <utility>

#include "api/schemas/parse_schema.h"
#include "front/pubsub/methods.h"

namespace sluice::front {
namespace {

// The field is deprecated, but clients still send it.
#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Wdeprecated-declarations"
const std::string& RevisionIdOf(const pubsub::DeleteSchemaRevisionRequest& request) {
  return request.revision_id();
}
#pragma GCC diagnostic pop

auto EncodeLatestTo(pubsub::Schema& response) {
  return [&response](const core::Schema& schema) {
    api::EncodeRevision(schema, schema.latest(), true, &response);
  };
}

Status CheckMessage(core::SchemaType type, std::string_view definition, std::string_view message,
                    api::SchemaEncoding encoding) {
  SLUICE_ASSIGN_OR_RETURN(const auto schema, api::ParseSchema(type, definition));
  return api::AtField("message", schema->Validate(message, encoding));
}

}  // namespace

void SchemaService::CreateSchema(pubsub::CreateSchemaRequest& request, Schema& response,
                                 Call& call) {
  const auto decode = [&request]() -> StatusOr<SchemaName> {
    SLUICE_ASSIGN_OR_RETURN(const std::string project,
                            api::ReadProject(request.parent(), "parent"));
    return api::ReadName<SchemaName>(SchemaName{project, request.schema_id()}.ToString(),
                                     "schema_id");
  };
  Begin(method::kCreateSchema, request.parent(), call, decode,
        [this, &request, &response](const Context& context, const SchemaName& name) {
          parts_.worker->Post([this, context, &request, &response, name] {
            auto draft = api::DecodeSchemaDraft(*request.mutable_schema(), "schema");
            if (!draft.ok()) return End(context, draft.status());
            SubmitAndEnd<core::Schema>(context, engine::CreateSchema{name, *std::move(draft)},
                                       api::kSchemaType, EncodeLatestTo(response));
          });
        });
}

void SchemaService::GetSchema(pubsub::GetSchemaRequest& request, Schema& response, Call& call) {
  const auto decode = [&request]() -> StatusOr<engine::GetSchema> {
    SLUICE_ASSIGN_OR_RETURN(api::RevisionName name, api::ReadRevisionName(request.name(), "name"));
    SLUICE_RETURN_IF_ERROR(UnlessMissing(name.schema, api::CheckView(request.view())));
    return engine::GetSchema{std::move(name.schema)};
  };
  Serve<core::Schema>(
      method::kGetSchema, {api::kSchemaType, request.name()}, call, decode,
      [&request, &response](const core::Schema& schema) {
        const auto found = core::FindRevision(schema, api::RevisionIn(request.name()));
        if (found.ok())
          api::EncodeRevision(schema, **found, request.view() != pubsub::BASIC, &response);
        return found.status();
      });
}

void SchemaService::ListSchemas(pubsub::ListSchemasRequest& request,
                                pubsub::ListSchemasResponse& response, Call& call) {
  const auto decode = [&request]() -> StatusOr<std::string> {
    SLUICE_ASSIGN_OR_RETURN(std::string project, api::ReadProject(request.parent(), "parent"));
    SLUICE_RETURN_IF_ERROR(api::CheckView(request.view()));
    return project;
  };
  ServeList<engine::ListSchemas, core::Schema>(
      method::kListSchemas, {api::kProjectType, request.parent()}, request, response, call, decode,
      [is_full = request.view() == pubsub::FULL, &response](const core::Schema& schema) {
        api::EncodeRevision(schema, schema.latest(), is_full, response.add_schemas());
      });
}

void SchemaService::ListSchemaRevisions(pubsub::ListSchemaRevisionsRequest& request,
                                        pubsub::ListSchemaRevisionsResponse& response, Call& call) {
  struct Wanted {
    SchemaName name;
    Page page;
  };
  const auto decode = [this, &request]() -> StatusOr<Wanted> {
    SLUICE_ASSIGN_OR_RETURN(SchemaName name, api::ReadName<SchemaName>(request.name(), "name"));
    SLUICE_RETURN_IF_ERROR(UnlessMissing(name, api::CheckView(request.view())));
    SLUICE_ASSIGN_OR_RETURN(
        Page page,
        UnlessMissing(name, ReadPage(request, method::kListSchemaRevisions.name, request.name())));
    return Wanted{std::move(name), std::move(page)};
  };
  Begin(method::kListSchemaRevisions, request.name(), call, decode,
        [this, &request, &response](const Context& context, Wanted wanted) {
          engine::GetSchema command{std::move(wanted.name)};
          SubmitAndEnd<core::Schema>(
              context, std::move(command), api::kSchemaType,
              [this, &request, &response, wanted = std::move(wanted)](core::Schema& schema) {
                response.set_next_page_token(
                    CutRevisions(request.name(), wanted.page, &schema.revisions));
                const bool is_full = request.view() != pubsub::BASIC;
                for (const core::SchemaRevision& revision : schema.revisions) {
                  api::EncodeRevision(schema, revision, is_full, response.add_schemas());
                }
              });
        });
}

std::string SchemaService::CutRevisions(std::string_view schema, const Page& page,
                                        std::vector<core::SchemaRevision>* revisions) const {
  // The token contains all returned revisions, since the last one may be deleted.
  std::string shown = page.after;
  std::erase_if(*revisions, [&shown](const core::SchemaRevision& revision) {
    return shown.find(revision.id) != std::string::npos;
  });
  return CutPage(revisions, page.size, method::kListSchemaRevisions.name, schema,
                 [revisions, &shown](const core::SchemaRevision&) {
                   for (const auto& each : *revisions) shown += each.id + ",";
                   return shown;
                 });
}

void SchemaService::CommitSchema(pubsub::CommitSchemaRequest& request, Schema& response,
                                 Call& call) {
  const auto decode = [&request]() -> StatusOr<SchemaName> {
    SLUICE_ASSIGN_OR_RETURN(SchemaName name, api::ReadName<SchemaName>(request.name(), "name"));
    if (request.schema().name() == request.name()) return name;
    return UnlessMissing(
        name, api::AtField(
                  "schema.name",
                  InvalidArgument("schema.name is \"{}\"; it must be that of the request, \"{}\"",
                                  request.schema().name(), request.name())));
  };
  Begin(method::kCommitSchema, request.name(), call, decode,
        [this, &request, &response](const Context& context, const SchemaName& name) {
          parts_.worker->Post([this, context, &request, &response, name] {
            auto draft = api::DecodeSchemaDraft(*request.mutable_schema(), "schema");
            if (!draft.ok()) return Refuse(context, UnlessMissing(name, draft.status()));
            SubmitAndEnd<core::Schema>(context, engine::CommitSchema{name, *std::move(draft)},
                                       api::kSchemaType, EncodeLatestTo(response));
          });
        });
}

void SchemaService::RollbackSchema(pubsub::RollbackSchemaRequest& request, Schema& response,
                                   Call& call) {
  const auto decode = [&request]() -> StatusOr<engine::RollbackSchema> {
    SLUICE_ASSIGN_OR_RETURN(SchemaName name, api::ReadName<SchemaName>(request.name(), "name"));
    if (!request.revision_id().empty()) {
      return engine::RollbackSchema{std::move(name), request.revision_id()};
    }
    return UnlessMissing(name,
                         api::AtField("revision_id", InvalidArgument("revision_id is required")));
  };
  Serve<core::Schema>(method::kRollbackSchema, {api::kSchemaType, request.name()}, call, decode,
                      EncodeLatestTo(response));
}

void SchemaService::DeleteSchemaRevision(pubsub::DeleteSchemaRevisionRequest& request,
                                         Schema& response, Call& call) {
  const auto decode = [&request]() -> StatusOr<engine::DeleteSchemaRevision> {
    SLUICE_ASSIGN_OR_RETURN(api::RevisionName name, api::ReadRevisionName(request.name(), "name"));
    SLUICE_ASSIGN_OR_RETURN(
        std::string revision,
        UnlessMissing(name.schema, api::OneRevision(name, RevisionIdOf(request))));
    return engine::DeleteSchemaRevision{std::move(name.schema), std::move(revision)};
  };
  Serve<core::Schema>(method::kDeleteSchemaRevision, {api::kSchemaType, request.name()}, call,
                      decode, EncodeLatestTo(response));
}

void SchemaService::DeleteSchema(pubsub::DeleteSchemaRequest& request, Empty& /*response*/,
                                 Call& call) {
  Serve(method::kDeleteSchema, {api::kSchemaType, request.name()}, call,
        [&request] { return DecodeName<engine::DeleteSchema>(request.name(), "name"); });
}

void SchemaService::ValidateSchema(pubsub::ValidateSchemaRequest& request,
                                   pubsub::ValidateSchemaResponse& /*response*/, Call& call) {
  Begin(
      method::kValidateSchema, request.parent(), call,
      [&request] { return api::ReadProject(request.parent(), "parent"); },
      [this, &request](const Context& context, const std::string& /*project*/) {
        parts_.worker->Post([this, context, &request] {
          End(context, api::DecodeSchemaDraft(*request.mutable_schema(), "schema").status());
        });
      });
}

// --- ValidateMessage ---

void SchemaService::ValidateMessage(pubsub::ValidateMessageRequest& request,
                                    pubsub::ValidateMessageResponse& /*response*/, Call& call) {
  const auto decode = [&request]() -> StatusOr<api::SchemaEncoding> {
    SLUICE_RETURN_IF_ERROR(api::ReadProject(request.parent(), "parent").status());
    SLUICE_ASSIGN_OR_RETURN(const api::SchemaEncoding encoding,
                            api::DecodeEncoding(request.encoding()));
    if (request.has_schema() || request.has_name()) return encoding;
    return api::AtField("schema_spec", InvalidArgument("either name or schema must be set"));
  };
  Begin(method::kValidateMessage, request.parent(), call, decode,
        [this, &request](const Context& context, api::SchemaEncoding encoding) {
          if (request.has_name()) return ValidateByName(context, request, encoding);
          parts_.worker->Post([this, context, &request, encoding] {
            const auto draft = api::DecodeSchemaDraft(*request.mutable_schema(), "schema");
            if (!draft.ok()) return End(context, draft.status());
            End(context, CheckMessage(draft->type, draft->definition, request.message(), encoding));
          });
        });
}

void SchemaService::ValidateByName(const Context& context,
                                   const pubsub::ValidateMessageRequest& request,
                                   api::SchemaEncoding encoding) {
  StatusOr<api::RevisionName> name = api::ReadRevisionName(request.name(), "name");
  if (!name.ok()) return End(context, name.status());
  Submit<core::Schema>(context, engine::GetSchema{name->schema}, api::kSchemaType,
                       [this, &request, encoding, revision = name->revision](
                           const Context& next_context, core::Schema& schema) {
                         parts_.worker->Post([this, next_context, &request, encoding, revision,
                                              schema = std::move(schema)] {
                           const auto found = core::FindRevision(schema, revision);
                           if (!found.ok()) return End(next_context, found.status());
                           End(next_context, CheckMessage(schema.type, (*found)->definition,
                                                          request.message(), encoding));
                         });
                       });
}

}  // namespace sluice::front
