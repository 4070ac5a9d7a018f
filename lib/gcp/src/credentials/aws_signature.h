// SPDX-License-Identifier: Apache-2.0
#pragma once

// Signs requests to services of AWS (Signature Version 4,
// https://docs.aws.amazon.com/IAM/latest/UserGuide/reference_sigv-create-signed-request.html).
//
// Pure functions; any thread.

#include <map>
#include <string>

#include "net/client/http_url.h"
#include "sluice/time.h"

namespace sluice::gcp {

struct AwsKeys {
  std::string id;
  std::string secret;
  std::string session_token;  // of temporary keys; may be empty
};

struct AwsRequest {
  std::string method;
  net::HttpUrl url;                            // its path needs no further encoding
  std::map<std::string, std::string> headers;  // names in lower case
};

/// Returns the headers of the request, which has no body, with those that AWS needs: `host`,
/// `x-amz-date`, `x-amz-security-token`, and `Authorization` with the signature of all others.
[[nodiscard]] std::map<std::string, std::string> SignAwsRequest(const AwsRequest& request,
                                                                const std::string& region,
                                                                const std::string& service,
                                                                const AwsKeys& keys, Time now);

}  // namespace sluice::gcp
