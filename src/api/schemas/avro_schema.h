// SPDX-License-Identifier: Apache-2.0
#pragma once

// Schemas of Apache Avro. See message_schema.h.

#include <memory>
#include <string_view>

#include "api/schemas/message_schema.h"
#include "sluice/status.h"

namespace sluice::api {

/// Requires: `definition` has at most kSchemaBytesMax bytes. Errors: INVALID_ARGUMENT.
StatusOr<std::unique_ptr<const MessageSchema>> ParseAvroSchema(std::string_view definition);

}  // namespace sluice::api
