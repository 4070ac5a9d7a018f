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

  /// Returns the token for the Authorization header of a request to `url`, without the prefix
  /// `Bearer `. The call may take milliseconds.
  /// Requires: `token` is not std::monostate.
  virtual StatusOr<std::string> Bearer(const core::Token& token, std::string_view url) = 0;

  /// Returns the same token as Bearer if it is available without waiting, and otherwise nullopt.
  virtual std::optional<std::string> CachedBearer(const core::Token& token,
                                                  std::string_view url) = 0;
};

}  // namespace sluice::dispatch
