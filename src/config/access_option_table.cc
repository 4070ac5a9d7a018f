// SPDX-License-Identifier: Apache-2.0
#include "config/access_option_table.h"

#include <utility>

#include "config/access_options.h"

namespace sluice::config {
namespace {

StatusOr<std::vector<std::string>> ParseIssuers(std::string_view text) {
  return ParseList(text, [](std::string_view entry) -> StatusOr<std::string> {
    SLUICE_RETURN_IF_ERROR(ParseIssuerKeys(entry).status());
    return std::string(entry);
  });
}

}  // namespace

void AddAccessOptions(std::vector<Option>* table) {
  using O = ServerOptions;
  using A = AccessOptions;
  const auto add = [&](Option option) { table->push_back(std::move(option)); };
  add(TextOption("access.tokens", "FILE",
                 "File of the clients' bearer tokens, written by `sluice token create`. Sluice "
                 "reloads it when it changes.",
                 &O::access, &A::tokens));
  add(TextOption("access.client_ca", "FILE",
                 "CA certificates (PEM) for verifying client certificates. The name in a client's "
                 "certificate becomes its identity.",
                 &O::access, &A::client_ca));
  add(ListOption(
      "access.issuers", "ISSUER=KEYS",
      "Trusted issuers of JSON Web Tokens, each with the file or URL of its public keys (JWKS).",
      ParseIssuers, &O::access, &A::issuers));
  add(ListOption(
      "access.audiences", "AUDIENCE",
      "Accepted audiences (aud) of JSON Web Tokens, which keep out tokens meant for other "
      "services. If a token has no audience, its scopes are checked instead.",
      [](std::string_view text) { return ParseList(text, AnyText); }, &O::access, &A::audiences));
  add(ListOption(
      "access.trusted_email_issuers", "ISSUER",
      "Issuers that you trust to verify email addresses, even though their tokens omit the claim "
      "email_verified.",
      [](std::string_view text) { return ParseList(text, AnyText); }, &O::access,
      &A::trusted_email_issuers));
  add(DurationOption(
      "access.keys_max_age", absl::Seconds(1), absl::Hours(24 * 365),
      "How long to keep using an issuer's public keys when they cannot be refreshed.", &O::access,
      &A::keys_max_age));
  add(SwitchOption(
      "access.iam_policies",
      "Enforce the access policies that SetIamPolicy stores, in addition to access.bindings.",
      &O::access, &A::iam_policies));
  add(SwitchOption("access.require_act_as",
                   "Let callers attach a service account's tokens to tasks and pushes only if they "
                   "have the permission iam.serviceAccounts.actAs on that account. It is on by "
                   "default whenever access control is.",
                   &O::access, &A::require_act_as));
  table->back().default_value.clear();  // it depends on the other settings
}

}  // namespace sluice::config
