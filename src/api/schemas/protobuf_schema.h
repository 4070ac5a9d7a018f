// SPDX-License-Identifier: Apache-2.0
#pragma once

// Schemas in Protocol Buffers: one file without imports that defines one message. Uses protobuf's
// parser and dynamic messages. See message_schema.h.

#include <memory>
#include <string_view>

#include "api/schemas/message_schema.h"
#include "sluice/status.h"

namespace sluice::api {

/// Requires: `definition` has at most kSchemaBytesMax bytes. Errors: INVALID_ARGUMENT.
StatusOr<std::unique_ptr<const MessageSchema>> ParseProtobufSchema(std::string_view definition);

}  // namespace sluice::api
