// SPDX-License-Identifier: Apache-2.0
#pragma once

// Supplies the authorization header of each call.
//
// Threading: Get may be called, and may complete, on any thread.

#include <functional>
#include <string>
#include <string_view>

#include "sluice/status.h"

namespace sluice::net {

class CallCredentials {
 public:
  using Done = std::function<void(StatusOr<std::string>)>;

  virtual ~CallCredentials() = default;
  /// Calls `done` once, perhaps before it returns, with the value of the header `authorization`.
  /// `url` names the service: `https://pubsub.googleapis.com/google.pubsub.v1.Publisher`.
  virtual void Get(std::string_view url, Done done) = 0;
  /// The service has refused this value. Returns true if the next call will have another one.
  virtual bool Replace(std::string_view /*authorization*/) { return false; }
};

}  // namespace sluice::net
