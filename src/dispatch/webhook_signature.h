// SPDX-License-Identifier: Apache-2.0
#pragma once

// Signs an attempt in the format of Standard Webhooks (docs/reference/signatures.md).
//
// Threading: any thread may call these functions.

#include "core/tasks/effects.h"
#include "dispatch/http_exchange.h"
#include "dispatch/signing_secrets.h"

namespace sluice::dispatch {

/// Returns the `webhook-id` for a task or job that does not set this header itself. `queue` is the
/// full name of the task's queue, or of the job.
[[nodiscard]] std::string DefaultWebhookId(std::string_view queue, const core::TaskOrigin& task);

/// Signs `request`. Its Sluice-Sign header says which secrets to use, and is replaced with
/// webhook-id, webhook-timestamp and webhook-signature. `secrets` may be null.
/// Requires: the method, the body and the other headers are final.
/// Errors: after any error, the request must not be sent. If `secrets` is not null and lacks a
/// named secret, the function also sets `request->secret_missing_for`.
Status SignRequest(const core::StartAttempt& attempt, const SigningSecrets* secrets, Time now,
                   HttpRequestParts* request);

void RemoveSignature(HeaderLines* headers);

}  // namespace sluice::dispatch
