// SPDX-License-Identifier: Apache-2.0
#pragma once

// Describes a failure as a chain of errors, called links, from the outermost error to the root
// cause. A link may or may not have a status code. The sink looks at the whole chain to decide
// whether and how to retry a CreateTask call.
//
// Threading: a Failure is a plain value.

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "sluice/status.h"

namespace sluice::sink {

/// An error with its causes. A TaskCreator reports each failed call as a Failure.
class Failure {
 public:
  struct Link {
    std::optional<absl::StatusCode> code;
    std::string message;
  };

  /// Makes a chain with one link. `status` must not be OK.
  explicit Failure(const Status& status);
  Failure(std::optional<absl::StatusCode> code, std::string message);

  /// Returns a copy of the chain with a new outermost link.
  [[nodiscard]] Failure WrappedIn(std::string message,
                                  std::optional<absl::StatusCode> code = std::nullopt) const;

  /// Returns the links, outermost first. There is always at least one.
  [[nodiscard]] const std::vector<Link>& links() const { return links_; }

  /// Returns the code of the outermost link that has a code.
  [[nodiscard]] std::optional<absl::StatusCode> code() const;
  /// Returns the code that makes the failure transient, or nullopt if the failure is not transient.
  /// A failure is transient in two cases, which are checked in this order:
  /// 1. Any link has UNAVAILABLE, DEADLINE_EXCEEDED or RESOURCE_EXHAUSTED. The outermost such code
  ///    is returned.
  /// 2. The innermost code is INTERNAL, CANCELLED, or the UNKNOWN with which gRPC reports that it
  ///    could not fetch a token. CANCELLED can only come from the service, because the sink ignores
  ///    the results of calls that it cancelled itself.
  [[nodiscard]] std::optional<absl::StatusCode> transient() const;
  /// Returns the canonical name of `code()`, or UNCLASSIFIED if no link has a code. The names of
  /// the error counters contain this name.
  [[nodiscard]] std::string class_name() const;

  /// Returns all links with their codes as one line, outermost first.
  [[nodiscard]] std::string ToString() const;
  /// Returns a status whose message is `ToString()`. Its code is `code()`, or UNKNOWN if no link
  /// has a code.
  [[nodiscard]] Status ToStatus() const;

 private:
  std::vector<Link> links_;
};

/// Returns the name that the public API uses for `code`, such as `UNAVAILABLE`.
[[nodiscard]] std::string StatusCodeName(absl::StatusCode code);

}  // namespace sluice::sink
