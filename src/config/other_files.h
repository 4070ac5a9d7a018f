// SPDX-License-Identifier: Apache-2.0
#pragma once

// Recognizes the files that an App Engine application has beside its queue.yaml, which users give
// to --config by mistake. Each gets one sentence instead of an error for every key.
//
// Threading: pure functions.

#include <yaml-cpp/yaml.h>

#include <optional>
#include <string_view>

namespace sluice::config {

/// What to do instead, if `text` is XML.
[[nodiscard]] std::optional<std::string_view> AdviceForXml(std::string_view text);

/// What to do instead, if this top-level key identifies such a file.
[[nodiscard]] std::optional<std::string_view> AdviceForKey(std::string_view key,
                                                           const YAML::Node& value);

}  // namespace sluice::config
