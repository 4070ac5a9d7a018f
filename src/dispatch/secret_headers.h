// SPDX-License-Identifier: Apache-2.0
#pragma once

// The header lines of the secrets file: `header RESOURCES ORIGIN NAME: VALUE`. Each gives the
// requests of some queues, jobs or subscriptions a header, such as an API key, for exactly one
// origin.
//
// Threading: any thread may read a table that no longer changes.
// Failure: error messages never quote a line, so they cannot reveal a secret.

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "access/resource_pattern.h"
#include "dispatch/host_pattern.h"
#include "sluice/status.h"

namespace sluice::dispatch {

inline constexpr std::size_t kSecretHeadersMax = 1000;

struct SecretHeader {
  access::ResourcePattern resources;
  std::string origin;  // as OriginOf returns it
  std::string name;
  std::string value;
};

/// Returns `scheme://host:port`, which is the same for all spellings of one origin.
[[nodiscard]] std::string OriginOf(bool is_https, const Destination& destination);

class SecretHeaders {
 public:
  /// Adds the line of which `text` is the part after the word `header`.
  /// Errors: INVALID_ARGUMENT.
  Status Add(std::string_view text);

  /// Returns the lines that apply to `resource`, for one origin or for all. Of several lines for
  /// one header and origin, only the line with the longest pattern applies.
  [[nodiscard]] std::vector<const SecretHeader*> For(std::string_view resource,
                                                     std::string_view origin = {}) const;
  [[nodiscard]] const std::vector<SecretHeader>& all() const { return lines_; }
  /// Does not depend on the order of the lines, and is zero if there are none.
  [[nodiscard]] std::uint64_t digest() const;

 private:
  std::vector<SecretHeader> lines_;  // the longest pattern first
};

}  // namespace sluice::dispatch
