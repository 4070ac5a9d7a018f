// SPDX-License-Identifier: Apache-2.0
#pragma once

// Turns the URL of a bucket, which contains an endpoint as somebody typed it, into the form that
// is both signed and sent. libcurl leaves this form unchanged, and a server computes the same
// signature whether it uses the path as it arrives or encodes it again.
//
// Pure functions; any thread.

#include <string>
#include <string_view>

#include "sluice/status.h"

namespace sluice::server {

struct S3Address {
  /// `url` must end with a slash. Errors: INVALID_ARGUMENT.
  static StatusOr<S3Address> Of(std::string_view url);

  std::string origin;  // `scheme://host[:port]`, without a user name or password
  std::string host;    // the value of the header Host
  std::string path;    // begins and ends with a slash
};

}  // namespace sluice::server
