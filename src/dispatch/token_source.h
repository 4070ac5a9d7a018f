// SPDX-License-Identifier: Apache-2.0
#pragma once

// The interface from which the dispatcher gets bearer tokens.

#include <optional>
#include <string>
#include <string_view>

#include "core/tasks/target.h"
#include "sluice/status.h"

namespace sluice::dispatch {

class TokenSource {
 public:
  virtual ~TokenSource() = default;

  /// The token for the Authorization header of a request to `url`, without `Bearer `. May take
  /// milliseconds. Requires: `token` is not std::monostate.
  virtual StatusOr<std::string> Bearer(const core::Token& token, std::string_view url) = 0;

  /// Returns the same token if it is available without waiting.
  virtual std::optional<std::string> CachedBearer(const core::Token& token,
                                                  std::string_view url) = 0;
};

}  // namespace sluice::dispatch
