// SPDX-License-Identifier: Apache-2.0
#include "config/access_options.h"

#include <algorithm>

namespace sluice::config {

StatusOr<IssuerKeys> ParseIssuerKeys(std::string_view text) {
  const std::size_t end = std::min(text.find('='), text.size());
  IssuerKeys keys{std::string(text.substr(0, end)),
                  std::string(text.substr(std::min(end + 1, text.size())))};
  if (!keys.issuer.empty() && !keys.keys.empty()) return keys;
  return InvalidArgument(
      "\"{}\" is not an issuer with its keys: write ISSUER=FILE or ISSUER=URL, such as "
      "https://accounts.google.com=https://www.googleapis.com/oauth2/v3/certs",
      text);
}

Status CheckAccessOptions(const AccessOptions& options) {
  if (options.issuers.empty() && options.keys_max_age != AccessOptions().keys_max_age) {
    return InvalidArgument("access.keys_max_age has no effect without access.issuers");
  }
  for (const std::string& trusted : options.trusted_email_issuers) {
    const auto is_trusted = [&trusted](const std::string& entry) {
      const StatusOr<IssuerKeys> keys = ParseIssuerKeys(entry);
      return keys.ok() && keys->issuer == trusted;
    };
    if (std::ranges::any_of(options.issuers, is_trusted)) continue;
    return InvalidArgument(
        "access.trusted_email_issuers: \"{}\" is not an issuer in access.issuers", trusted);
  }
  return absl::OkStatus();
}

}  // namespace sluice::config
