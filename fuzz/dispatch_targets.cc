// SPDX-License-Identifier: Apache-2.0
#include "dispatch_targets.h"

#include <algorithm>
#include <optional>
#include <string>

#include "dispatch/host_pattern.h"
#include "dispatch/redirect.h"
#include "dispatch/url.h"
#include "sluice/status.h"

namespace sluice::fuzz {
namespace {

void CheckRequestUrl(std::string_view url) {
  const auto breaks_request_line = [](unsigned char c) { return c <= ' ' || c == 0x7F; };
  SLUICE_CHECK(std::ranges::none_of(url, breaks_request_line),
               "a request URL must not contain spaces or control bytes");
  const StatusOr<std::string> again = dispatch::UrlForRequest(url);
  SLUICE_CHECK(again.ok() && *again == url, "encoding a URL must be idempotent");
  SLUICE_CHECK(dispatch::Origin(url).find('@') == std::string::npos,
               "an origin must not contain user information");
}

}  // namespace

void FuzzUrl(std::string_view input) {
  if (const StatusOr<std::string> url = dispatch::UrlForRequest(input); url.ok()) {
    CheckRequestUrl(*url);
  }
  const std::optional<dispatch::Redirect> redirect =
      dispatch::FollowRedirect(core::HttpMethod::kPost, "https://example.com/a", 307, input);
  if (redirect.has_value()) CheckRequestUrl(redirect->url);

  const dispatch::Destination destination = dispatch::Destination::Of(input, 443);
  static_cast<void>(destination.ToString());
  if (const auto pattern = dispatch::HostPattern::Parse(input); pattern.ok()) {
    static_cast<void>(pattern->Matches(destination));
    SLUICE_CHECK(std::is_eq(pattern->CompareSpecificity(*pattern)),
                 "a pattern must be as specific as itself");
  }
}

}  // namespace sluice::fuzz
