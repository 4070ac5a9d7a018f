// SPDX-License-Identifier: Apache-2.0
#pragma once

// Names the likely mistake behind a message that its schema refuses: the other encoding, or bytes
// that a serializer put around it. The parser's own error describes only the first bad byte.
//
// Pure functions; any thread.

#include <functional>
#include <string_view>

#include "api/schemas/message_schema.h"
#include "sluice/status.h"

namespace sluice::api {

enum class SchemaLanguage { kAvro, kProtobuf };

using SchemaValidator = std::function<Status(std::string_view data, SchemaEncoding encoding)>;

/// Returns what `validate` returns for `data`, with a hint appended to an error if one applies.
/// For invalid data, calls `validate` a few more times.
Status ValidateWithHint(SchemaLanguage language, std::string_view data, SchemaEncoding encoding,
                        const SchemaValidator& validate);

}  // namespace sluice::api
