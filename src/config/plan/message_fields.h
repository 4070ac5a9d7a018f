// SPDX-License-Identifier: Apache-2.0
#pragma once

// Treats the fields of an API's message as settings.
//
// Threading: pure functions.

#include <google/protobuf/message.h>

#include <string>

namespace sluice::config {

/// Returns bytes that are equal for equal messages, whatever the order of their maps.
[[nodiscard]] std::string ExactBytesOf(const google::protobuf::Message& message);

/// Returns the value of a field for people, such as `30`, `10m` or `unset`.
[[nodiscard]] std::string FieldText(const google::protobuf::Message& message,
                                    const google::protobuf::FieldDescriptor& field);

}  // namespace sluice::config
