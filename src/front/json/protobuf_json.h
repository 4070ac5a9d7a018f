// SPDX-License-Identifier: Apache-2.0
#pragma once

// Protobuf's own conversion between JSON and messages. It defines what the API accepts and prints,
// and takes all that json_reader.h and json_writer.h leave to it. It is slow, since it describes
// the types again for each call.
//
// Threading: thread-safe.

#include <string>
#include <string_view>

#include "front/json/json_writer.h"
#include "google/protobuf/message.h"
#include "sluice/status.h"

namespace sluice::front {

/// Merges `json` into `message`. Errors: INVALID_ARGUMENT for invalid input, which includes unknown
/// fields, and for too many fields (net/request_fields.h).
[[nodiscard]] Status ParseProtobufJson(std::string_view json, google::protobuf::Message* message);

/// Errors: INTERNAL for values without a JSON form, such as a timestamp beyond the year 9999.
[[nodiscard]] StatusOr<std::string> PrintProtobufJson(const google::protobuf::Message& message,
                                                      const JsonStyle& style);

}  // namespace sluice::front
