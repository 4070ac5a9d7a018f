// SPDX-License-Identifier: Apache-2.0
#include "base/error_texts.h"

#include <charconv>
#include <system_error>

#include "base/sluice_headers.h"

namespace sluice {
namespace {

constexpr std::string_view kBeforeHttpStatus = "HTTP status code ";
constexpr std::string_view kBeforeSecretName = "dispatch.signing_secrets has no secret \"";
constexpr std::string_view kAfterRoute = ": there is nothing at this path";
constexpr std::string_view kAfterMember = ": unknown member";

}  // namespace

std::string AttemptMessage::Format(std::string_view code_name, std::int32_t code,
                                   std::string_view cause, std::string_view error) {
  return fmt::format("{}({}): {}{}{}", code_name, code, cause, error.empty() ? "" : ": ", error);
}

std::string AttemptMessage::HttpStatusCause(std::int32_t http_status) {
  return fmt::format("{}{}", kBeforeHttpStatus, http_status);
}

AttemptMessage AttemptMessage::Parse(std::string_view message) {
  const std::size_t space = message.find(' ');
  if (space != std::string_view::npos && message.substr(0, space).ends_with("):"))
    message.remove_prefix(space + 1);
  if (!message.starts_with(kBeforeHttpStatus)) return {.detail = message};
  const char* const end = message.data() + message.size();
  std::int32_t status = 0;
  const auto [rest, error] =
      std::from_chars(message.data() + kBeforeHttpStatus.size(), end, status);
  if (error != std::errc()) return {.detail = message};
  return {.detail = message, .http_status = status, .is_status_only = rest == end};
}

Status UnknownSecret(std::string_view name, std::string_view resource) {
  return FailedPrecondition("{}: {}{}\" for {}", kSignHeader, kBeforeSecretName, name, resource);
}

std::optional<std::string_view> UnknownSecretIn(std::string_view message) {
  const std::size_t begin = message.find(kBeforeSecretName);
  if (begin == std::string_view::npos) return std::nullopt;
  message.remove_prefix(begin + kBeforeSecretName.size());
  return message.substr(0, message.find('"'));
}

Status UnknownRoute(std::string_view method, std::string_view path) {
  return NotFound("{} {}{}", method, path, kAfterRoute);
}

Status UnknownMember(std::string_view member, std::string_view hint) {
  return InvalidArgument("{}{}{}", member, kAfterMember, hint);
}

bool IsUnknownRouteOrMember(std::string_view message, std::string_view path) {
  return message.ends_with(fmt::format("{}{}", path, kAfterRoute)) ||
         message.find(kAfterMember) != std::string_view::npos;
}

}  // namespace sluice
