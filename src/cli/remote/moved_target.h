// SPDX-License-Identifier: Apache-2.0
#pragma once

// Keeps an update from sending the credentials of one host to another. Google's APIs change only
// the fields that an update names, so a new URL would keep the headers and the token of the old
// one.
//
// Threading: blocks the calling thread.

#include <string>
#include <string_view>

#include "cli/remote/public_api.h"
#include "cli/remote/setting_flags.h"

namespace sluice::cli {

/// Where a kind of resource has its URL and credentials, and the flags that set its token.
struct TargetFields {
  std::string_view target;  // the message with the URL, and with `headers` and tokens if any
  std::string_view url;
  std::string_view account_flag;
  std::string_view audience_flag;
};

/// The scheme, host and port of a URL, in a form that can be compared.
[[nodiscard]] std::string OriginOfTarget(std::string_view url);

/// Reads the resource if `patch` sets its URL. Errors: FAILED_PRECONDITION if the scheme, host or
/// port changes, and a credential would remain that no flag names; those of the read.
Status CheckNoCredentialMoves(const PublicApi& service, const std::string& name,
                              const ResourcePatch& patch, const TargetFields& fields);

}  // namespace sluice::cli
