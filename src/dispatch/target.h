// SPDX-License-Identifier: Apache-2.0
#pragma once

// Determines the URL, method and timeout of an attempt from its task and the current settings of
// its queue. For the headers, see request_headers.h.
//
// Threading: these functions keep no state, so any thread may call them.

#include <string>
#include <string_view>

#include "base/compatibility.h"
#include "core/tasks/effects.h"
#include "dispatch/app_engine.h"
#include "sluice/status.h"
#include "sluice/time.h"

namespace sluice::dispatch {

class SigningSecrets;

struct TargetOptions {
  AppEngineTable app_engine;
  /// The timeout for App Engine tasks that have no dispatch deadline of their own.
  Duration app_engine_deadline = absl::Minutes(10);
  /// Whether an empty path or query in a queue's URI override clears the task's path or query.
  bool empty_override_clears = false;
  Compatibility compatibility;
  /// The secrets for signing requests, or null if there are none.
  const SigningSecrets* signing_secrets = nullptr;
};

struct Target {
  core::HttpMethod method = core::HttpMethod::kPost;
  /// The URL, in the encoded form that UrlForRequest returns.
  std::string url;
  Duration deadline;
  /// Whether the attempt may follow redirects, provided that the server is set to follow them.
  bool may_redirect = true;
};

/// Returns the target of `attempt`.
/// Errors: INVALID_ARGUMENT if UrlForRequest rejects the URL. NOT_FOUND if an App Engine service
/// has no address. In strict mode (`--strict`), which imitates Google's service, also
/// INVALID_ARGUMENT if the URL has a malformed percent escape, or if the task has a body and its
/// queue sets a method that cannot have one.
[[nodiscard]] StatusOr<Target> TargetOf(const core::StartAttempt& attempt,
                                        const TargetOptions& options);

/// Returns the token settings for `attempt`: the queue's if it has any, and otherwise the task's.
/// App Engine tasks never get a token.
[[nodiscard]] const core::Token& TokenOf(const core::StartAttempt& attempt);

}  // namespace sluice::dispatch
