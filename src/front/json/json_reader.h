// SPDX-License-Identifier: Apache-2.0
#pragma once

// Converts JSON to the wire format of a message. The result is what protobuf's conversion makes of
// the same text, with the fields in the same order, at a fraction of the time.
//
// Only common texts are converted. All others are left to protobuf's conversion, which accepts more
// than JSON, and which alone decides what is invalid and why: texts that are not strict JSON,
// unknown fields, duplicate fields, null in lists and maps, 1.0 for an integer, and the types that
// json_types.h names.
//
// Threading: thread-safe.

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

#include "front/json/json_types.h"

namespace sluice::front {

/// Longer texts are left to protobuf: a parsed text can need twenty times its size.
inline constexpr std::size_t kJsonReaderBytesMax = std::size_t{4} << 20;

/// Returns nullopt for a text that is left to protobuf, and if the message would have more than
/// `fields_max` fields, including those of its messages.
[[nodiscard]] std::optional<std::string> JsonToWire(std::string_view json, const JsonType& type,
                                                    int fields_max);

}  // namespace sluice::front
