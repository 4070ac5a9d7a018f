// SPDX-License-Identifier: Apache-2.0
#pragma once

// Limits the memory of parsed requests by their number of fields. The number of bytes is not a
// sufficient limit: an empty message of two bytes on the wire takes 200 bytes as an object, an
// empty unknown field 60 bytes.
//
// Threading: thread-safe.

#include "google/protobuf/descriptor.h"
#include "google/protobuf/io/zero_copy_stream.h"
#include "sluice/status.h"

namespace sluice::listener {

/// Fields of a request, including nested messages. A publish of 1000 messages with 100 attributes
/// each has 307,001.
inline constexpr int kRequestFieldsMax = 400'000;

/// Counts the fields of a serialized message of `type` without parsing it into an object.
/// Errors: INVALID_ARGUMENT for more than kRequestFieldsMax fields and for malformed input.
[[nodiscard]] Status CheckFieldCount(const google::protobuf::Descriptor& type,
                                     google::protobuf::io::ZeroCopyInputStream* in);

}  // namespace sluice::listener
