// SPDX-License-Identifier: Apache-2.0
#include "authorized_user.h"

#include <string_view>
#include <vector>

#include "absl/strings/escaping.h"
#include "json_fields.h"
#include "json_request.h"

namespace sluice::gcp {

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

StatusOr<std::shared_ptr<TokenProvider>> AuthorizedUserTokens::MakeWorkforce(
    const nlohmann::json& user, net::HttpClient* http) {
  JsonFields fields(user);
  Login login{.client_id = fields.Text("client_id"),
              .client_secret = fields.Text("client_secret"),
              .refresh_token = fields.Text("refresh_token"),
              .token_url = fields.SecretUrl("token_url"),
              .uses_basic_auth = true};
  SLUICE_RETURN_IF_ERROR(fields.status());
  return std::shared_ptr<TokenProvider>(new AuthorizedUserTokens(std::move(login), http));
}

void AuthorizedUserTokens::Fetch(Done done) {
  std::vector<std::pair<std::string_view, std::string_view>> form = {
      {"grant_type", "refresh_token"}};
  if (!login_->uses_basic_auth) {
    form.emplace_back("client_id", login_->client_id);
    form.emplace_back("client_secret", login_->client_secret);
  }
  form.emplace_back("refresh_token", login_->refresh_token);
  net::HttpClientRequest request = FormRequest(login_->token_url, form);
  const std::string basic = absl::Base64Escape(login_->client_id + ":" + login_->client_secret);
  if (login_->uses_basic_auth) request.headers.push_back({"Authorization", "Basic " + basic});
  SendForJson(http_, request, {login_->client_secret, login_->refresh_token, basic},
              [login = login_, done = std::move(done)](const auto& response) mutable {
                if (response.ok()) {
                  std::string rotated = JsonFields(*response).OptionalText("refresh_token");
                  if (!rotated.empty()) login->refresh_token = std::move(rotated);
                }
                done(ReadTokenResponse(response));
              });
}

}  // namespace sluice::gcp
