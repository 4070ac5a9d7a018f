// SPDX-License-Identifier: Apache-2.0
#include "api/pubsub/schema_codec.h"

#include <utility>

#include "api/pubsub/fields.h"
#include "api/schemas/parse_schema.h"
#include "api/time_codec.h"

namespace sluice::api {

std::string_view RevisionIn(std::string_view text) {
  const std::size_t at = text.rfind('@');
  return at == std::string_view::npos ? std::string_view() : text.substr(at + 1);
}

StatusOr<RevisionName> ReadRevisionName(std::string_view text, std::string_view field) {
  RevisionName name;
  SLUICE_ASSIGN_OR_RETURN(name.schema,
                          ReadName<SchemaName>(text.substr(0, text.rfind('@')), field));
  name.revision = RevisionIn(text);
  return name;
}

StatusOr<std::string> OneRevision(const RevisionName& name, std::string_view revision_id) {
  if (!name.revision.empty() && !revision_id.empty() && name.revision != revision_id) {
    return AtField("revision_id", InvalidArgument("name and revision_id name two revisions"));
  }
  if (!revision_id.empty()) return std::string(revision_id);
  if (!name.revision.empty()) return name.revision;
  return AtField(
      "name", InvalidArgument("name \"{}\" must end in @ and a revision", name.schema.ToString()));
}

void EncodeRevision(const core::Schema& schema, const core::SchemaRevision& revision, bool is_full,
                    pubsub::Schema* out) {
  out->set_name(schema.name);
  out->set_type(schema.type == core::SchemaType::kAvro ? pubsub::Schema::AVRO
                                                       : pubsub::Schema::PROTOCOL_BUFFER);
  if (is_full) out->set_definition(revision.definition);
  out->set_revision_id(revision.id);
  EncodeTime(revision.create_time, out->mutable_revision_create_time());
}

Status CheckView(pubsub::SchemaView view) {
  if (pubsub::SchemaView_IsValid(view)) return absl::OkStatus();
  return AtField("view", InvalidArgument("view {} is not known", static_cast<int>(view)));
}

StatusOr<SchemaEncoding> DecodeEncoding(pubsub::Encoding encoding) {
  switch (encoding) {
    case pubsub::JSON:
      return SchemaEncoding::kJson;
    case pubsub::BINARY:
      return SchemaEncoding::kBinary;
    default:
      return AtField("encoding", InvalidArgument("encoding must be JSON or BINARY"));
  }
}

StatusOr<core::SchemaDraft> DecodeSchemaDraft(pubsub::Schema& in, std::string_view field) {
  core::SchemaDraft draft;
  switch (in.type()) {
    case pubsub::Schema::AVRO:
      draft.type = core::SchemaType::kAvro;
      break;
    case pubsub::Schema::PROTOCOL_BUFFER:
      draft.type = core::SchemaType::kProtocolBuffer;
      break;
    default:
      return AtField(fmt::format("{}.type", field),
                     InvalidArgument("{}.type must be AVRO or PROTOCOL_BUFFER", field));
  }
  if constexpr (requires { in.has_compiled_proto_schema(); }) {
    if (in.has_compiled_proto_schema()) {
      return NotSupported(fmt::format("{}.compiled_proto_schema", field), "a compiled definition");
    }
  }
  const auto parsed = ParseSchema(draft.type, in.definition());
  if (!parsed.ok()) return AtField(fmt::format("{}.definition", field), parsed.status());
  draft.definition = std::move(*in.mutable_definition());
  return draft;
}

}  // namespace sluice::api
