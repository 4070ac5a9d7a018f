// SPDX-License-Identifier: Apache-2.0
#pragma once

// The target of an attempt, from its task and the current settings of its queue. For the headers
// see request_headers.h.
//
// Pure functions; any thread.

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
  /// For App Engine tasks that set none.
  Duration app_engine_deadline = absl::Minutes(10);
  /// An empty path or query in a queue's override clears the task's.
  bool empty_override_clears = false;
  Compatibility compatibility;
  const SigningSecrets* signing_secrets = nullptr;  // null: there are none
};

struct Target {
  core::HttpMethod method = core::HttpMethod::kPost;
  std::string url;  // encoded
  Duration deadline;
  bool may_redirect = true;  // if the server follows redirects at all
};

/// Errors: as UrlForRequest; NOT_FOUND for an App Engine service without an address; in strict
/// mode, INVALID_ARGUMENT for a task with a body whose queue sets a method without one.
[[nodiscard]] StatusOr<Target> TargetOf(const core::StartAttempt& attempt,
                                        const TargetOptions& options);

/// The queue's token, otherwise the task's; none for App Engine.
[[nodiscard]] const core::Token& TokenOf(const core::StartAttempt& attempt);

}  // namespace sluice::dispatch
