// SPDX-License-Identifier: Apache-2.0
#include "credentials_file.h"

#include <algorithm>
#include <cstdint>
#include <nlohmann/json.hpp>
#include <utility>

#include "authorized_user.h"
#include "base/nesting.h"
#include "base/printable.h"
#include "env/text_file.h"
#include "external_account.h"
#include "impersonated_account.h"
#include "json_fields.h"
#include "service_account.h"

namespace sluice::gcp {
namespace {

using nlohmann::json;
using Provider = StatusOr<std::shared_ptr<TokenProvider>>;

constexpr std::uint64_t kFileBytesMax = 1 << 20;
constexpr const char* kServiceAccount = "service_account";
constexpr const char* kImpersonatedAccount = "impersonated_service_account";
// Of an impersonated account's tokens, in seconds (AIP-4117).
constexpr std::int64_t kLifetimeDefault = 3600;
constexpr std::int64_t kLifetimeMin = 600;
constexpr std::int64_t kLifetimeMax = 43'200;

StatusOr<json> ParseFile(const std::string& text) {
  SLUICE_RETURN_IF_ERROR(CheckJsonNesting("it", text));
  json object;
  try {
    object = json::parse(text);
  } catch (const json::parse_error& error) {
    // The library's message quotes the text, which may be a secret.
    const auto before = text.substr(0, error.byte == 0 ? 0 : error.byte - 1);
    const auto line = 1 + std::count(before.begin(), before.end(), '\n');
    return InvalidArgument("invalid JSON at line {}", line);
  }
  if (!object.is_object()) return InvalidArgument("it is not a JSON object");
  return object;
}

Provider MakeExternalAccount(const json& account, const ProviderContext& context) {
  JsonFields fields(account);
  const json options = fields.OptionalObject("service_account_impersonation");
  JsonFields option_fields(options);
  Impersonation impersonation;
  if (!fields.OptionalText("service_account_impersonation_url").empty()) {
    impersonation.url = fields.SecretUrl("service_account_impersonation_url");
  }
  impersonation.lifetime = absl::Seconds(option_fields.OptionalNumber(
      "token_lifetime_seconds", kLifetimeDefault, kLifetimeMin, kLifetimeMax));
  SLUICE_RETURN_IF_ERROR(fields.status());
  SLUICE_RETURN_IF_ERROR(option_fields.status());
  SLUICE_ASSIGN_OR_RETURN(std::shared_ptr<TokenProvider> federated,
                          ExternalAccountTokens::Make(account, context));
  if (impersonation.url.empty()) return federated;
  return std::make_shared<ImpersonatedAccountTokens>(std::move(federated), std::move(impersonation),
                                                     context.http, context.clock);
}

/// All types but impersonated accounts, which need one of these.
Provider MakeDirect(const json& credentials, const ProviderContext& context) {
  JsonFields fields(credentials);
  const std::string type = fields.Text("type");
  SLUICE_RETURN_IF_ERROR(fields.status());
  if (type == kServiceAccount)
    return ServiceAccountTokens::Make(credentials, context.clock, context.http);
  if (type == "authorized_user") return AuthorizedUserTokens::Make(credentials, context.http);
  if (type == "external_account_authorized_user") {
    return AuthorizedUserTokens::MakeWorkforce(credentials, context.http);
  }
  if (type == "external_account") return MakeExternalAccount(credentials, context);
  return InvalidArgument("credentials of the type {} are not supported here",
                         Printable(type.substr(0, 100)));
}

Provider MakeImpersonated(const json& account, const ProviderContext& context) {
  JsonFields fields(account);
  Impersonation impersonation{.url = fields.SecretUrl("service_account_impersonation_url"),
                              .delegates = fields.OptionalTexts("delegates")};
  const json source = fields.OptionalObject("source_credentials");
  SLUICE_RETURN_IF_ERROR(fields.status());
  Provider provider = MakeDirect(source, context);
  if (!provider.ok()) {
    return InvalidArgument("source_credentials: {}", Message(provider.status()));
  }
  return std::make_shared<ImpersonatedAccountTokens>(*std::move(provider), std::move(impersonation),
                                                     context.http, context.clock);
}

StatusOr<FoundCredentials> Make(const std::string& content, bool is_key_only,
                                const ProviderContext& context) {
  SLUICE_ASSIGN_OR_RETURN(const json object, ParseFile(content));
  JsonFields fields(object);
  const std::string type = fields.Text("type");
  FoundCredentials found;
  found.quota_project = fields.OptionalText("quota_project_id");
  found.universe_domain = fields.OptionalText("universe_domain");
  if (found.universe_domain.empty() && type == kImpersonatedAccount) {
    const json source = fields.OptionalObject("source_credentials");
    found.universe_domain = JsonFields(source).OptionalText("universe_domain");
  }
  SLUICE_RETURN_IF_ERROR(fields.status());
  if (is_key_only && type != kServiceAccount) {
    return InvalidArgument("it is not a service account key");
  }
  SLUICE_ASSIGN_OR_RETURN(found.provider, type == kImpersonatedAccount
                                              ? MakeImpersonated(object, context)
                                              : MakeDirect(object, context));
  return found;
}

StatusOr<FoundCredentials> Read(const std::string& path, bool is_key_only,
                                const ProviderContext& context) {
  StatusOr<std::string> content = env::ReadTextFile(*context.files, path, kFileBytesMax);
  if (!content.ok()) {
    return InvalidArgument("the credentials cannot be read: {}", Message(content.status()));
  }
  StatusOr<FoundCredentials> found = Make(*content, is_key_only, context);
  if (found.ok()) return found;
  return InvalidArgument("the credentials file {}: {}", path, Message(found.status()));
}

}  // namespace

StatusOr<FoundCredentials> ReadCredentialsFile(const std::string& path,
                                               const ProviderContext& context) {
  return Read(path, false, context);
}

StatusOr<FoundCredentials> ReadServiceAccountKey(const std::string& path,
                                                 const ProviderContext& context) {
  return Read(path, true, context);
}

}  // namespace sluice::gcp
