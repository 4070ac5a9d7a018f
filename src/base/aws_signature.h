// SPDX-License-Identifier: Apache-2.0
#pragma once

// Signs requests to services of AWS (Signature Version 4,
// https://docs.aws.amazon.com/IAM/latest/UserGuide/reference_sigv-create-signed-request.html).
// libcurl can do this too, but its versions disagree about characters such as + and @.
//
// Pure functions; any thread.

#include <map>
#include <string>

#include "base/sha256.h"
#include "sluice/time.h"

namespace sluice {

struct AwsKeys {
  std::string id;
  std::string secret;
  std::string session_token = {};  // of temporary keys; may be empty
};

struct AwsRequest {
  std::string method;
  std::string host;  // the value of the header Host
  /// The path and the query. The path is signed as it is, so it must be sent with the same bytes.
  std::string target;
  std::map<std::string, std::string> headers = {};
  std::string body_sha256 = Sha256Hex("");
};

/// Returns the headers of the request, with those that AWS needs: `host`, `x-amz-date`,
/// `x-amz-security-token`, and `Authorization` with the signature of all others.
[[nodiscard]] std::map<std::string, std::string> SignAwsRequest(const AwsRequest& request,
                                                                const std::string& region,
                                                                const std::string& service,
                                                                const AwsKeys& keys, Time now);

}  // namespace sluice
