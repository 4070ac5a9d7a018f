// SPDX-License-Identifier: Apache-2.0
#include "api/http_rules.h"

#include <algorithm>
#include <utility>

#include "absl/strings/ascii.h"
#include "api/errors.h"
#include "base/http_headers.h"
#include "base/printable.h"
#include "core/tasks/commands/google_rules.h"

namespace sluice::api {
namespace {

constexpr std::string_view kUserAgentHeader = "User-Agent";
constexpr std::string_view kContentTypeHeader = "Content-Type";
constexpr std::size_t kShownLengthMax = 100;

std::string Shown(std::string_view text) { return Printable(text.substr(0, kShownLengthMax)); }

char ToLower(char c) { return absl::ascii_tolower(static_cast<unsigned char>(c)); }

bool HasScheme(std::string_view url, std::string_view scheme) {
  return IsSameHeader(url.substr(0, scheme.size()), scheme);
}

Status CheckUrlText(std::string_view url, std::string_view field) {
  if (HasControlCharacter(url)) {
    return AtField(field, InvalidArgument("{}: \"{}\" holds a control character; write it as %XX",
                                          field, Shown(url)));
  }
  if (const std::size_t length = EncodedLength(url); length > kUrlLengthMax) {
    return AtField(field, InvalidArgument("{} has {} characters when encoded; allowed are {}",
                                          field, length, kUrlLengthMax));
  }
  return absl::OkStatus();
}

// RFC 9110 allows a recipient to replace CR, LF and NUL with spaces.
void ReplaceControlCharacters(std::string* value) {
  if (IsValidHeaderValue(*value)) return;
  std::ranges::replace_if(*value, [](char c) { return !IsValidHeaderValue({&c, 1}); }, ' ');
}

// Trailer and X-CloudTasks-* are stored, as in Google's service. The dispatcher never sends the
// task's value of a header that it sets itself.
bool IsStoredHeader(std::string_view name) {
  constexpr std::string_view kPrefix = "X-CloudTasks-";
  if (!IsValidHeaderName(name)) return false;
  return !IsServiceHeader(name) || IsSameHeader(name, "Trailer") ||
         IsSameHeader(name.substr(0, kPrefix.size()), kPrefix);
}

// Moves the headers that are stored out of `headers`. Errors: INVALID_ARGUMENT.
StatusOr<std::vector<core::Header>> TakeHeaders(
    google::protobuf::Map<std::string, std::string>& headers, std::string_view field,
    const Compatibility& compatibility) {
  std::vector<core::Header> stored;
  stored.reserve(headers.size() + 3);
  std::size_t bytes = 0;
  for (auto& [name, value] : headers) {
    if (core::IsDroppedByGoogle(name, value) &&
        compatibility.Follow("dropped-header",
                             fmt::format("{}: \"{}\" would be dropped", field, Shown(name)))) {
      continue;
    }
    bytes += name.size() + value.size();
    if (!IsStoredHeader(name)) continue;
    ReplaceControlCharacters(&value);
    stored.push_back({name, std::move(value)});
  }
  if (bytes >= kHeaderBytesMax) {
    return AtField(field, InvalidArgument("{}: names and values have {} bytes; they must stay "
                                          "below {}",
                                          field, bytes, kHeaderBytesMax));
  }
  return stored;
}

// Sorts by name. Errors: INVALID_ARGUMENT for duplicates.
StatusOr<std::vector<core::Header>> Ordered(std::vector<core::Header> stored,
                                            std::string_view field) {
  std::sort(stored.begin(), stored.end(), [](const core::Header& a, const core::Header& b) {
    return std::lexicographical_compare(a.name.begin(), a.name.end(), b.name.begin(), b.name.end(),
                                        [](char x, char y) { return ToLower(x) < ToLower(y); });
  });
  const auto twin = std::adjacent_find(
      stored.begin(), stored.end(),
      [](const core::Header& a, const core::Header& b) { return IsSameHeader(a.name, b.name); });
  if (twin != stored.end()) {
    return AtField(field, InvalidArgument("{}: \"{}\" and \"{}\" are the same header", field,
                                          Shown(twin->name), Shown(std::next(twin)->name)));
  }
  return stored;
}

// The User-Agent of the caller followed by that of the service.
std::string AppEngineUserAgent(const google::protobuf::Map<std::string, std::string>& headers) {
  for (const auto& [name, value] : headers) {
    if (!IsSameHeader(name, kUserAgentHeader) || value.empty()) continue;
    if (value.ends_with(kAppEngineUserAgent)) return value;
    return fmt::format("{} {}", value, kAppEngineUserAgent);
  }
  return std::string(kAppEngineUserAgent);
}

Status RefuseBody(std::size_t body_bytes, std::string_view methods, std::string_view field) {
  return AtField(field, InvalidArgument("{} has {} bytes, but only {} may have a body", field,
                                        body_bytes, methods));
}

}  // namespace

Status CheckUrl(std::string_view url, std::string_view field) {
  if (url.empty()) return AtField(field, InvalidArgument("{} is required", field));
  std::string_view rest = url;
  if (HasScheme(url, "http://")) {
    rest.remove_prefix(7);
  } else if (HasScheme(url, "https://")) {
    rest.remove_prefix(8);
  } else {
    return AtField(field, InvalidArgument("{}: \"{}\" must start with \"http://\" or \"https://\"",
                                          field, Shown(url)));
  }
  const std::string_view authority = rest.substr(0, rest.find_first_of("/?#"));
  const std::size_t at = authority.rfind('@');
  const std::string_view host = at == std::string_view::npos ? authority : authority.substr(at + 1);
  if (host.empty() || host.front() == ':') {
    return AtField(field, InvalidArgument("{}: \"{}\" names no host", field, Shown(url)));
  }
  return CheckUrlText(url, field);
}

StatusOr<std::vector<core::Header>> StoredHeaders(
    google::protobuf::Map<std::string, std::string>& headers, std::string_view field,
    const Compatibility& compatibility) {
  SLUICE_ASSIGN_OR_RETURN(std::vector<core::Header> stored,
                          TakeHeaders(headers, field, compatibility));
  stored.push_back({std::string(kUserAgentHeader), std::string(kTaskUserAgent)});
  return Ordered(std::move(stored), field);
}

StatusOr<std::vector<core::Header>> StoredAppEngineHeaders(
    google::protobuf::Map<std::string, std::string>& headers, std::size_t body_bytes,
    std::string_view field, const Compatibility& compatibility) {
  std::string user_agent = AppEngineUserAgent(headers);
  ReplaceControlCharacters(&user_agent);
  SLUICE_ASSIGN_OR_RETURN(std::vector<core::Header> stored,
                          TakeHeaders(headers, field, compatibility));
  stored.push_back({std::string(kUserAgentHeader), std::move(user_agent)});
  if (body_bytes > 0) {
    stored.push_back({"Content-Length", fmt::format("{}", body_bytes)});
    const bool has_type = std::any_of(stored.begin(), stored.end(), [](const core::Header& header) {
      return IsSameHeader(header.name, kContentTypeHeader);
    });
    if (!has_type) stored.push_back({std::string(kContentTypeHeader), "application/octet-stream"});
  }
  return Ordered(std::move(stored), field);
}

Status CheckRelativeUri(std::string_view uri, std::string_view field) {
  if (uri.empty()) return absl::OkStatus();
  if (uri.front() != '/') {
    return AtField(field, InvalidArgument("{}: \"{}\" must start with \"/\"", field, Shown(uri)));
  }
  if (uri.find(' ') != std::string_view::npos) {
    return AtField(field, InvalidArgument("{}: \"{}\" holds a space", field, Shown(uri)));
  }
  return CheckUrlText(uri, field);
}

Status CheckBody(core::HttpMethod method, std::size_t body_bytes, std::string_view field) {
  if (body_bytes == 0 || method == core::HttpMethod::kPost || method == core::HttpMethod::kPut ||
      method == core::HttpMethod::kPatch) {
    return absl::OkStatus();
  }
  return RefuseBody(body_bytes, "POST, PUT and PATCH", field);
}

Status CheckAppEngineBody(core::HttpMethod method, std::size_t body_bytes, std::string_view field) {
  if (body_bytes == 0 || method == core::HttpMethod::kPost || method == core::HttpMethod::kPut) {
    return absl::OkStatus();
  }
  return RefuseBody(body_bytes, "POST and PUT", field);
}

}  // namespace sluice::api
