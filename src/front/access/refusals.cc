// SPDX-License-Identifier: Apache-2.0
#include "front/access/refusals.h"

#include <utility>

#include "api/errors.h"
#include "base/printable.h"

namespace sluice::front {
namespace {

constexpr std::string_view kExpected =
    "Expected OAuth 2 access token, login cookie or other valid authentication credential.";

// Both are the same for every server and every cause, so a stranger learns nothing from them.
constexpr std::string_view kMissingAdvice =
    "Sluice's commands and libraries send the token in the file that SLUICE_TOKEN_FILE names (over "
    "TLS or to a loopback address), or the certificate in SLUICE_CLIENT_CERTIFICATE and "
    "SLUICE_CLIENT_KEY (over TLS).";
constexpr std::string_view kInvalidAdvice =
    "Check the token, which Sluice's commands and libraries read from the file that "
    "SLUICE_TOKEN_FILE names. The server's log has the reason (access_refused).";

constexpr std::string_view kUnverifiedEmail =
    "The token's email is ignored because it is not verified (email_verified, "
    "access.trusted_email_issuers).";

/// gRPC sends the message in a header, whose size is limited.
std::string ShownName(std::string_view name) {
  constexpr std::size_t kNameBytesMax = 300;
  return Printable(name.substr(0, kNameBytesMax)) + (name.size() > kNameBytesMax ? "..." : "");
}

std::string WhatIsLacking(const access::Identity& identity, std::string_view permission,
                          std::string_view resource, std::string_view call) {
  if (permission.empty()) {
    return fmt::format("No role of {} allows this call.{}", ShownName(identity.member),
                       call.starts_with('/') ? " Check its HTTP method and its path." : "");
  }
  std::string place;
  if (!resource.empty()) {
    place = fmt::format(" on {}", ShownName(resource));
  } else if (call.starts_with('/')) {
    place = " on the whole server (*)";
  }
  return fmt::format("{} lacks the permission {}{}.", ShownName(identity.member), permission,
                     place);
}

bool IsPubsub(std::string_view call) {
  return call.starts_with("google.pubsub.") || call.starts_with("google.iam.");
}

}  // namespace

Status Refusals::UnauthenticatedStatus(bool has_credentials, const std::string& call) {
  Status status(
      absl::StatusCode::kUnauthenticated,
      fmt::format("{} {} {}",
                  has_credentials ? "Request had invalid authentication credentials."
                                  : "Request is missing required authentication credential.",
                  kExpected, has_credentials ? kInvalidAdvice : kMissingAdvice));
  api::AddErrorInfo(&status,
                    has_credentials ? "ACCESS_TOKEN_TYPE_UNSUPPORTED" : "CREDENTIALS_MISSING",
                    "googleapis.com", {{"method", call}});
  return status;
}

Status Refusals::Unauthenticated(bool has_credentials, Refusal refusal) {
  unauthenticated_.fetch_add(1, std::memory_order_relaxed);
  Status status = UnauthenticatedStatus(has_credentials, refusal.call);
  if (report_) report_(std::move(refusal));
  return status;
}

Status Refusals::Denied(const access::Identity& identity, std::string_view permission,
                        std::string_view resource, std::string call, std::string_view explanation) {
  if (identity.is_anonymous()) {
    return Unauthenticated(false, {"anonymous", std::move(call), std::string(permission)});
  }
  std::string notes;
  if (!explanation.empty()) notes += fmt::format(" {}", explanation);
  if (identity.has_unverified_email) notes += fmt::format(" {}", kUnverifiedEmail);
  Status status(absl::StatusCode::kPermissionDenied,
                fmt::format("{} {}{}",
                            IsPubsub(call) ? "User not authorized to perform this action."
                                           : "The caller does not have permission.",
                            WhatIsLacking(identity, permission, resource, call), notes));
  api::AddErrorInfo(&status, "IAM_PERMISSION_DENIED", "iam.googleapis.com",
                    {{"permission", std::string(permission)}, {"resource", std::string(resource)}});
  CountDenied({identity.member, std::move(call),
               fmt::format("{} on {}{}{}", permission, resource.empty() ? "the server" : resource,
                           notes.empty() ? "" : ".", notes)});
  return status;
}

void Refusals::CountDenied(Refusal refusal) {
  permission_denied_.fetch_add(1, std::memory_order_relaxed);
  if (report_) report_(std::move(refusal));
}

}  // namespace sluice::front
