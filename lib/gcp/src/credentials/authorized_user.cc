// SPDX-License-Identifier: Apache-2.0
#include "authorized_user.h"

#include "json_fields.h"
#include "json_request.h"

namespace sluice::gcp {
namespace {}  // namespace

StatusOr<std::shared_ptr<TokenProvider>> AuthorizedUserTokens::Make(const nlohmann::json& user,
                                                                    net::HttpClient* http) {
  JsonFields fields(user);
  Login login{.client_id = fields.Text("client_id"),
              .client_secret = fields.Text("client_secret"),
              .refresh_token = fields.Text("refresh_token"),
              .token_url = kTokenUrl};
  if (user.contains("token_uri")) login.token_url = fields.SecretUrl("token_uri");
  SLUICE_RETURN_IF_ERROR(fields.status());
  return std::shared_ptr<TokenProvider>(new AuthorizedUserTokens(std::move(login), http));
}

void AuthorizedUserTokens::Fetch(Done done) {
  const net::HttpClientRequest request =
      FormRequest(login_.token_url, {{"grant_type", "refresh_token"},
                                     {"client_id", login_.client_id},
                                     {"client_secret", login_.client_secret},
                                     {"refresh_token", login_.refresh_token}});
  SendForJson(http_, request, {login_.client_secret, login_.refresh_token},
              [done = std::move(done)](const auto& response) mutable {
                done(ReadTokenResponse(response));
              });
}

}  // namespace sluice::gcp
