// SPDX-License-Identifier: Apache-2.0
#include "external_account.h"

#include <utility>

#include "absl/strings/escaping.h"
#include "aws_subject_token.h"
#include "base/json_codec.h"
#include "executable_subject_token.h"
#include "json_fields.h"
#include "json_request.h"
#include "stored_subject_token.h"

namespace sluice::gcp {

using nlohmann::json;

namespace {

StatusOr<std::unique_ptr<SubjectTokenSource>> MakeSource(const json& account,
                                                         const ProviderContext& context) {
  JsonFields fields(account);
  const json source = fields.OptionalObject("credential_source");
  SLUICE_RETURN_IF_ERROR(fields.status());
  if (source.contains("certificate")) {
    return InvalidArgument("a source with certificate is not supported");
  }
  if (source.contains("environment_id")) return AwsSubjectToken::Make(account, context);
  if (source.contains("executable")) return ExecutableSubjectToken::Make(account, context);
  return StoredSubjectToken::Make(source, context);
}

}  // namespace

ExternalAccountTokens::ExternalAccountTokens(std::unique_ptr<SubjectTokenSource> source,
                                             Exchange exchange)
    : source_(std::move(source)),
      exchange_(std::make_shared<const Exchange>(std::move(exchange))) {}

StatusOr<std::shared_ptr<TokenProvider>> ExternalAccountTokens::Make(
    const json& account, const ProviderContext& context) {
  JsonFields fields(account);
  Exchange exchange{.audience = fields.Text("audience"),
                    .subject_token_type = fields.Text("subject_token_type"),
                    .url = fields.SecretUrl("token_url"),
                    .options = {},
                    .client_id = fields.OptionalText("client_id"),
                    .client_secret = fields.OptionalText("client_secret"),
                    .http = context.http};
  // A client id already tells which project is billed.
  const std::string project = fields.OptionalText("workforce_pool_user_project");
  if (!project.empty() && exchange.client_id.empty()) {
    exchange.options = SerializeJson(json{{"userProject", project}});
  }
  SLUICE_RETURN_IF_ERROR(fields.status());
  StatusOr<std::unique_ptr<SubjectTokenSource>> subject = MakeSource(account, context);
  if (!subject.ok()) {
    return WithPrefix("credential_source", subject.status());
  }
  return std::shared_ptr<TokenProvider>(
      new ExternalAccountTokens(*std::move(subject), std::move(exchange)));
}

void ExternalAccountTokens::Fetch(Done done) {
  source_->Fetch([exchange = exchange_, done = std::move(done)](auto subject_token) mutable {
    if (!subject_token.ok()) return done(subject_token.status());
    exchange->Fetch(*subject_token, std::move(done));
  });
}

void ExternalAccountTokens::Exchange::Fetch(const std::string& subject_token, Done done) const {
  std::vector<std::pair<std::string_view, std::string_view>> form = {
      {"grant_type", "urn:ietf:params:oauth:grant-type:token-exchange"},
      {"requested_token_type", "urn:ietf:params:oauth:token-type:access_token"},
      {"audience", audience},
      {"scope", kCloudPlatformScope},
      {"subject_token_type", subject_token_type},
      {"subject_token", subject_token}};
  if (!options.empty()) form.emplace_back("options", options);
  net::HttpClientRequest request = FormRequest(url, form);
  if (!client_id.empty()) {
    const std::string login = absl::Base64Escape(client_id + ":" + client_secret);
    request.headers.push_back({"Authorization", "Basic " + login});
  }
  SendForJson(http, request, {subject_token, client_secret},
              [done = std::move(done)](const auto& response) mutable {
                done(ReadTokenResponse(response));
              });
}

}  // namespace sluice::gcp
