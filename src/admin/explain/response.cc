// SPDX-License-Identifier: Apache-2.0
#include "admin/explain/response.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstddef>
#include <string_view>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "base/printable.h"
#include "base/text.h"

namespace sluice::admin {
namespace {

constexpr std::size_t kExcerptBytesMax = 200;
constexpr std::size_t kUtf8BytesMax = 4;
constexpr std::string_view kReplacementCharacter = "\xef\xbf\xbd";

/// `bytes` with U+FFFD for what is not UTF-8. If they were cut, a last incomplete character is
/// omitted.
std::string AsUtf8(std::string_view bytes, bool is_cut = false) {
  std::string text = ValidUtf8(bytes, kReplacementCharacter);
  for (std::size_t i = 1; is_cut && i < kUtf8BytesMax && text.ends_with(kReplacementCharacter);
       ++i) {
    text.resize(text.size() - kReplacementCharacter.size());
  }
  return text;
}

/// A description of a compressed body, whose bytes would mean nothing to a reader; otherwise empty.
std::string DescribeCompression(std::string_view body) {
  constexpr std::pair<std::string_view, std::string_view> kSignatures[] = {
      {"\x1f\x8b", "gzip"},
      {"\x28\xb5\x2f\xfd", "zstd"},
      {"\x78\x01", "deflate"},
      {"\x78\x9c", "deflate"}};
  for (const auto& [signature, name] : kSignatures) {
    if (body.starts_with(signature))
      return fmt::format("the body is compressed with {}, which Sluice does not decode", name);
  }
  return "";
}

std::string OneLine(std::string bytes, bool is_cut) {
  std::ranges::replace_if(bytes, [](unsigned char c) { return absl::ascii_isspace(c); }, ' ');
  absl::RemoveExtraAsciiWhitespace(&bytes);
  if (bytes.size() > kExcerptBytesMax) {
    bytes.resize(kExcerptBytesMax);
    is_cut = true;
  }
  return Printable(AsUtf8(bytes, is_cut)) + (is_cut ? "..." : "");
}

/// The start of the body as one line or, if there is no body, the Location header.
std::string ResponseExcerpt(const core::KeptResponse& response) {
  if (response.body.empty() && !response.location.empty())
    return "Location: " + OneLine(response.location, false);
  if (std::string text = DescribeCompression(response.body); !text.empty()) return text;
  return OneLine(response.body, response.is_truncated);
}

}  // namespace

std::optional<responses::TargetResponse> TargetResponseOf(const core::SharedResponse& response,
                                                          ResponseAccess access) {
  if (response == nullptr) return std::nullopt;
  responses::TargetResponse result;
  if (access == ResponseAccess::kDenied) {
    result.withheld = "PERMISSION";
    result.explanation =
        "reading responses requires the permission sluice.responses.get, and for a job or "
        "subscription the permission to get it";
  } else if (response->is_withheld) {
    result.withheld = "PRIVATE_TARGET";
    result.explanation =
        "the response was not kept, because the target has a private address and any client could "
        "read it here; to keep its responses, turn on access control or add the target to "
        "dispatch.allow";
  } else {
    result.body = absl::Base64Escape(response->body);
    result.text = DescribeCompression(response->body);
    if (result.text->empty()) result.text = AsUtf8(response->body, response->is_truncated);
    result.truncated = response->is_truncated;
    if (!response->content_type.empty()) result.content_type = AsUtf8(response->content_type);
    if (!response->location.empty()) result.location = AsUtf8(response->location);
  }
  return result;
}

std::string DescribeResponse(std::int32_t http_status, const core::SharedResponse& response,
                             ResponseAccess access) {
  const bool is_readable = response != nullptr && access == ResponseAccess::kAllowed;
  const bool is_redirect = http_status == 301 || http_status == 302 || http_status == 303 ||
                           http_status == 307 || http_status == 308;
  if (is_redirect && is_readable && !response->location.empty()) {
    return fmt::format("HTTP {}, a redirect to {}", http_status,
                       OneLine(response->location, false));
  }
  const std::string excerpt = is_readable ? ResponseExcerpt(*response) : "";
  return fmt::format("HTTP {}{}{}{}", http_status, is_redirect ? ", a redirect" : "",
                     excerpt.empty() ? "" : ": ", excerpt);
}

}  // namespace sluice::admin
