// SPDX-License-Identifier: Apache-2.0
#pragma once

// Signs an attempt in the format of Standard Webhooks (docs/reference/signatures.md).
//
// Threading: any thread.

#include "core/tasks/effects.h"
#include "dispatch/http_exchange.h"
#include "dispatch/signing_secrets.h"

namespace sluice::dispatch {

/// The `webhook-id` of a task or job that does not set one. `queue` is its full name.
[[nodiscard]] std::string DefaultWebhookId(std::string_view queue, const core::TaskOrigin& task);

/// Replaces the request's Sluice-Sign with the three headers of a signature. Method, body and the
/// other headers must be final. `secrets` may be null. After an error, the request must not be
/// sent. If a secret is missing, this sets `request->secret_missing_for`.
Status SignRequest(const core::StartAttempt& attempt, const SigningSecrets* secrets, Time now,
                   HttpRequestParts* request);

void RemoveSignature(HeaderLines* headers);

}  // namespace sluice::dispatch
