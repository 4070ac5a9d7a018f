// SPDX-License-Identifier: Apache-2.0
#pragma once

// Converts between JSON and messages, by protobuf's JSON mapping. Common messages have a codec of
// their own (json_reader.h, json_writer.h); protobuf's conversion takes the others.
//
// Threading: thread-safe.

#include <string>
#include <string_view>

#include "front/json/json_writer.h"
#include "google/protobuf/message.h"
#include "sluice/status.h"

namespace sluice::front {

/// Whether `key` is an output field that Google's REST API returns, but its protos lack. Exported
/// resources have such fields.
[[nodiscard]] bool IsRestOnlyField(const google::protobuf::Descriptor& type, std::string_view key);

/// Merges `json` into `message`. Errors: INVALID_ARGUMENT for invalid input, which includes unknown
/// fields, and for too many fields (net/request_fields.h).
[[nodiscard]] Status ParseJson(std::string_view json, google::protobuf::Message* message);

/// Errors: INTERNAL for values without a JSON form, such as a timestamp beyond the year 9999.
[[nodiscard]] StatusOr<std::string> PrintJson(const google::protobuf::Message& message,
                                              const JsonStyle& style);

}  // namespace sluice::front
