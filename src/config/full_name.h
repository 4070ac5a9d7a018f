// SPDX-License-Identifier: Apache-2.0
#pragma once

// Completes the short names of declared resources with the options `project` and `location`. Text
// that is empty or has a slash is unchanged, so that an error about it shows what was written.
//
// Threading: pure functions.

#include <fmt/format.h>

#include <string>
#include <string_view>

#include "config/server_options.h"

namespace sluice::config {

/// `collection` is the part between the project and the id, such as `topics`.
[[nodiscard]] inline std::string FullName(const ServerOptions& options, std::string_view collection,
                                          std::string_view text) {
  if (text.empty() || text.find('/') != std::string_view::npos) return std::string(text);
  return fmt::format("projects/{}/{}/{}", options.project, collection, text);
}

[[nodiscard]] inline std::string FullQueueName(const ServerOptions& options,
                                               std::string_view text) {
  return FullName(options, fmt::format("locations/{}/queues", options.location), text);
}

}  // namespace sluice::config
