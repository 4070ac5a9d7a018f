// SPDX-License-Identifier: Apache-2.0
#pragma once

// Parses the definition of a schema in either language.

#include <memory>
#include <string_view>

#include "api/schemas/message_schema.h"
#include "core/messages/schema.h"
#include "sluice/status.h"

namespace sluice::api {

/// Ignores a leading byte order mark, which some editors on Windows add.
/// Errors: INVALID_ARGUMENT naming the limit that is exceeded or the part that does not parse.
StatusOr<std::unique_ptr<const MessageSchema>> ParseSchema(core::SchemaType type,
                                                           std::string_view definition);

}  // namespace sluice::api
