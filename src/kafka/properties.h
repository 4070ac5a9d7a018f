// SPDX-License-Identifier: Apache-2.0
#pragma once

// The user's file with properties of librdkafka: lines of NAME=VALUE (docs/reference/kafka.md).
//
// It may say how to connect. How records are written and read is not the user's choice, since the
// guarantees depend on it.
//
// Threading: any thread.
// Failure: INVALID_ARGUMENT with the file and the line, never with a value; that of LoadLibrary.

#include <functional>
#include <map>
#include <string>
#include <string_view>

#include "sluice/status.h"

namespace sluice::kafka {

using Properties = std::map<std::string, std::string, std::less<>>;

/// What a program does with the topic.
enum class Access : unsigned char { kRead, kReadAndWrite };

/// An empty `path` gives no properties.
StatusOr<Properties> ReadProperties(const std::string& path, Access access);
/// `text` is the content of the file at `path`.
StatusOr<Properties> ParseProperties(std::string_view path, std::string_view text, Access access);

[[nodiscard]] bool IsForProducers(std::string_view name);

}  // namespace sluice::kafka
