// SPDX-License-Identifier: Apache-2.0
#pragma once

// A parsed schema, which validates the data of messages.
//
// Definitions and messages are untrusted. Their size, nesting depth and processing time are
// limited.
//
// Threading: immutable. Failure: INVALID_ARGUMENT with the position of the error.

#include <cstddef>
#include <string_view>

#include "sluice/status.h"

namespace sluice::api {

inline constexpr std::size_t kSchemaBytesMax = 300'000;
inline constexpr int kSchemaDepthMax = 32;             // nested types in a definition
inline constexpr int kMessageDepthMax = 100;           // nested values in a message
inline constexpr std::size_t kSchemaTypesMax = 5'000;  // in an Avro definition

enum class SchemaEncoding { kJson, kBinary };

class MessageSchema {
 public:
  virtual ~MessageSchema() = default;

  /// Errors: INVALID_ARGUMENT unless all of `data` is exactly one message of this schema.
  [[nodiscard]] virtual Status Validate(std::string_view data, SchemaEncoding encoding) const = 0;
};

}  // namespace sluice::api
