// SPDX-License-Identifier: Apache-2.0
#pragma once

// The header Sluice-Sign, with which a task or a queue asks for signatures. The core only checks
// it; the dispatcher has the secrets and signs each attempt.
//
// Pure functions; any thread.

#include <string_view>
#include <vector>

#include "base/names.h"
#include "sluice/status.h"

namespace sluice::core {

/// `NAME` or `NAME/LABEL`.
struct SecretReference {
  std::string_view name;
  std::string_view label;
};

/// Tells which secrets a queue or job may use. It is thread-safe, and can change at any time.
class SecretDirectory {
 public:
  virtual ~SecretDirectory() = default;
  [[nodiscard]] virtual bool Has(std::string_view name, std::string_view resource) const = 0;
};

[[nodiscard]] bool IsSecretName(std::string_view text);

/// The result points into `value`. Errors: INVALID_ARGUMENT, which does not quote the value, since
/// it may be a secret that was pasted by mistake.
StatusOr<std::vector<SecretReference>> ParseSignHeader(std::string_view value);

/// Errors: INVALID_ARGUMENT.
Status CheckWebhookId(std::string_view id);

/// FAILED_PRECONDITION. The message does not reveal whether other queues have such a secret.
[[nodiscard]] Status UnknownSecret(std::string_view name, std::string_view resource);

}  // namespace sluice::core
