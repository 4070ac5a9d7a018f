// SPDX-License-Identifier: Apache-2.0
#pragma once

// The options of access control. The option table has their keys, and access_bindings.h reads who
// has which role.
//
// Plain values. Failure: INVALID_ARGUMENT.

#include <string>
#include <string_view>
#include <vector>

#include "sluice/status.h"
#include "sluice/time.h"

namespace sluice::config {

struct AccessOptions {
  std::string client_ca;
  std::string tokens;
  std::vector<std::string> issuers;  // ISSUER=KEYS, see ParseIssuerKeys
  std::vector<std::string> audiences = {
      "https://cloudtasks.googleapis.com/", "https://pubsub.googleapis.com/",
      "https://cloudscheduler.googleapis.com/", "https://www.googleapis.com/auth/cloud-platform"};
  std::vector<std::string> trusted_email_issuers;
  Duration keys_max_age = absl::Hours(24);
  bool iam_policies = false;
  bool require_act_as = false;

  /// Whether any authentication method is configured.
  [[nodiscard]] bool has_identities() const {
    return !client_ca.empty() || !tokens.empty() || !issuers.empty();
  }
};

/// An issuer of tokens, and where its JSON Web Key Set is: a file, or an http or https URL.
struct IssuerKeys {
  std::string issuer;
  std::string keys;
  [[nodiscard]] bool is_url() const {
    return keys.starts_with("https://") || keys.starts_with("http://");
  }
};
/// `ISSUER=KEYS`
StatusOr<IssuerKeys> ParseIssuerKeys(std::string_view text);

/// Checks the options that depend on each other.
Status CheckAccessOptions(const AccessOptions& options);

}  // namespace sluice::config
