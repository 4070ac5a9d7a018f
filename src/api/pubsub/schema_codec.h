// SPDX-License-Identifier: Apache-2.0
#pragma once

// Converts schemas to and from the model of the core.
//
// Threading: thread-safe. Failure: INVALID_ARGUMENT or UNIMPLEMENTED naming the field.

#include <string>
#include <string_view>

#include "api/schemas/message_schema.h"
#include "core/messages/machine.h"
#include "google/pubsub/v1/schema.pb.h"

namespace sluice::api {

namespace pubsub = google::pubsub::v1;

/// The name of a schema with an optional revision: SCHEMA@REVISION.
struct RevisionName {
  SchemaName schema;
  std::string revision;  // empty: the latest
};
/// The revision in such a name.
[[nodiscard]] std::string_view RevisionIn(std::string_view text);
StatusOr<RevisionName> ReadRevisionName(std::string_view text, std::string_view field);
/// The revision in the name, in `revision_id`, or the same in both.
StatusOr<std::string> OneRevision(const RevisionName& name, std::string_view revision_id);

/// `is_full`: with the definition.
void EncodeRevision(const core::Schema& schema, const core::SchemaRevision& revision, bool is_full,
                    pubsub::Schema* out);

/// Decodes a new schema. Moves the definition out of `schema`. This parses the definition, which
/// may take long.
StatusOr<core::SchemaDraft> DecodeSchemaDraft(pubsub::Schema& schema, std::string_view field);

/// Whether the view is known. What an unspecified one shows depends on the method.
Status CheckView(pubsub::SchemaView view);
StatusOr<SchemaEncoding> DecodeEncoding(pubsub::Encoding encoding);

}  // namespace sluice::api
