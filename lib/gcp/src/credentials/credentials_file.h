// SPDX-License-Identifier: Apache-2.0
#pragma once

// Reads the credentials files of Google's tools: service account keys, users, workload identity
// and impersonated accounts. Files may have a byte-order mark, any line ends, or be UTF-16, as
// editors and shells save them.
//
// Threading: any thread.
// Failure: INVALID_ARGUMENT with the path and the cause, but no content of the file.

#include <memory>
#include <string>

#include "provider_context.h"
#include "sluice/status.h"
#include "token_provider.h"

namespace sluice::gcp {

struct FoundCredentials {
  std::shared_ptr<TokenProvider> provider;
  std::string quota_project;         // is billed for the calls; empty: the identity's own
  std::string universe_domain = {};  // empty if the credentials name none
};

StatusOr<FoundCredentials> ReadCredentialsFile(const std::string& path,
                                               const ProviderContext& context);

/// Only accepts keys of service accounts.
StatusOr<FoundCredentials> ReadServiceAccountKey(const std::string& path,
                                                 const ProviderContext& context);

}  // namespace sluice::gcp
