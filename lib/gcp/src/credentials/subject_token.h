// SPDX-License-Identifier: Apache-2.0
#pragma once

// The token by which another identity provider identifies a workload
// (https://google.aip.dev/auth/4117). Each place that it can come from has a class.
//
// Threading: the thread of the HTTP client's loop.
// Ownership: a request that is in flight keeps what it needs of its source.
// Failure: messages name the file, program or host, but no content.

#include <string>

#include "absl/functional/any_invocable.h"
#include "sluice/status.h"

namespace sluice::gcp {

class SubjectTokenSource {
 public:
  using Done = absl::AnyInvocable<void(StatusOr<std::string>)>;

  virtual ~SubjectTokenSource() = default;
  /// `done` is called once, perhaps before this returns.
  virtual void Fetch(Done done) = 0;
};

}  // namespace sluice::gcp
