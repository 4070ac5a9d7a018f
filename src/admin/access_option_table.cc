// SPDX-License-Identifier: Apache-2.0
#include "admin/access_option_table.h"

#include <utility>

#include "admin/access_options.h"

namespace sluice::admin {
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
  add(TextOption(
      "access.tokens", "FILE",
      "Bearer tokens of clients, as `sluice token create` prints them; read again when it "
      "changes.",
      &O::access, &A::tokens));
  add(TextOption("access.client_ca", "FILE",
                 "Issuers of client certificates (PEM), whose names become identities.", &O::access,
                 &A::client_ca));
  add(ListOption("access.issuers", "ISSUER=KEYS",
                 "Issuers of JSON Web Tokens, each with the file or URL of its key set (JWKS).",
                 ParseIssuers, &O::access, &A::issuers));
  add(ListOption(
      "access.audiences", "AUDIENCE",
      "What these tokens must be for: an audience, or a scope where they have none.",
      [](std::string_view text) { return ParseList(text, AnyText); }, &O::access, &A::audiences));
  add(SwitchOption("access.iam_policies",
                   "Enforce the access policies that SetIamPolicy stores, beside access.bindings.",
                   &O::access, &A::iam_policies));
}

}  // namespace sluice::admin
