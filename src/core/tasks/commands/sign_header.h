// SPDX-License-Identifier: Apache-2.0
#pragma once

// Parses the Sluice-Sign header, with which a task or a queue asks for its requests to be signed.
// The core only validates the header. The dispatcher holds the secrets and signs each attempt.
//
// Pure functions; any thread.

#include <string_view>
#include <vector>

#include "base/names.h"
#include "sluice/status.h"

namespace sluice::core {

/// A reference to a signing secret, written in the header as `NAME` or `NAME/LABEL`.
struct SecretReference {
  std::string_view name;
  std::string_view label;
};

/// Tells which secrets a queue or job may use. It is thread-safe. The set of secrets can change at
/// any time.
class SecretDirectory {
 public:
  virtual ~SecretDirectory() = default;
  [[nodiscard]] virtual bool Has(std::string_view name, std::string_view resource) const = 0;
};

[[nodiscard]] bool IsSecretName(std::string_view text);

/// Returns the one or two secrets that the header names. The result points into `value`.
/// Errors: INVALID_ARGUMENT. The message does not quote the value, which may be a secret that was
/// pasted by mistake.
StatusOr<std::vector<SecretReference>> ParseSignHeader(std::string_view value);

/// Checks the `webhook-id` header of a signed task.
/// Errors: INVALID_ARGUMENT if the id is blank or contains a dot.
Status CheckWebhookId(std::string_view id);

}  // namespace sluice::core
