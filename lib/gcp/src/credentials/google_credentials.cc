// SPDX-License-Identifier: Apache-2.0
#include "google_credentials.h"

#include "absl/strings/ascii.h"
#include "base/google_host.h"
#include "base/printable.h"
#include "metadata_server.h"
#include "net/client/http_url.h"
#include "sluice/env/system.h"
#include "token_of_file.h"

namespace sluice::gcp {
namespace {

constexpr std::string_view kBearer = "Bearer ";
constexpr std::string_view kDefaultUniverse = "googleapis.com";

/// Keeps the token of another cloud from Google's public one. The code is the one that the service
/// would return, so that callers do not blame the request.
Status CheckUniverse(const std::string& domain, std::string_view url) {
  if (domain.empty() || domain == kDefaultUniverse) return absl::OkStatus();
  const StatusOr<net::HttpUrl> service = net::HttpUrl::Parse(url);
  if (!service.ok() || !IsGoogleHost(absl::AsciiStrToLower(service->host))) return absl::OkStatus();
  return absl::UnauthenticatedError(
      fmt::format("the credentials have the universe_domain {} and are not valid for {}",
                  Printable(domain), service->host));
}

StatusOr<FoundCredentials> FindCredentials(const Credentials& credentials,
                                           const GoogleCredentials::Context& context) {
  const CredentialsEnvironment& environment = context.environment;
  switch (credentials.kind) {
    case Credentials::Kind::kPlaintext:
      return FoundCredentials{};
    case Credentials::Kind::kTls:
      if (credentials.identity.token_file.empty()) return FoundCredentials{};
      return FoundCredentials{std::make_shared<TokenOfFile>(credentials.identity.token_file), {}};
    case Credentials::Kind::kApplicationDefault:
      return FindDefaultCredentials(environment, context.providers);
    case Credentials::Kind::kServiceAccountKey: {
      StatusOr<FoundCredentials> found =
          ReadServiceAccountKey(credentials.key_file, context.providers);
      // The public header promises one message for all causes.
      if (!found.ok()) return InvalidArgument("{}", kKeyFileMessage);
      return found;
    }
    case Credentials::Kind::kMetadataServer: {
      const std::string& host = environment.metadata_host;
      return FoundCredentials{
          std::make_shared<MetadataServerTokens>(context.providers.http, context.providers.clock,
                                                 host.empty() ? kMetadataHost : host),
          {}};
    }
  }
  return Internal("unknown kind of credentials {}", static_cast<int>(credentials.kind));
}

}  // namespace

StatusOr<std::shared_ptr<GoogleCredentials>> GoogleCredentials::Make(const Credentials& credentials,
                                                                     const Context& context) {
  SLUICE_ASSIGN_OR_RETURN(FoundCredentials found, FindCredentials(credentials, context));
  if (found.provider == nullptr) return nullptr;
  if (!credentials.id_token_audience.empty()) {
    found.provider = found.provider->IdTokens(credentials.id_token_audience);
    if (found.provider == nullptr) {
      return FailedPrecondition(
          "credentials of this type have no ID tokens; use a service account or impersonate one");
    }
  }
  auto tokens =
      std::make_shared<TokenCache>(context.loop, std::move(found.provider), context.providers.clock,
                                   std::make_unique<env::SystemRandom>());
  return std::make_shared<GoogleCredentials>(std::move(tokens), std::move(found.quota_project),
                                             std::move(found.universe_domain));
}

void GoogleCredentials::Get(std::string_view url, std::function<void(StatusOr<std::string>)> done) {
  if (!url.starts_with("https://")) {
    return done(FailedPrecondition("access tokens are only sent over TLS"));
  }
  if (Status status = CheckUniverse(universe_domain_, url); !status.ok()) {
    return done(std::move(status));
  }
  tokens_->Get([done = std::move(done)](StatusOr<std::string> token) {
    if (token.ok()) token->insert(0, kBearer);
    done(std::move(token));
  });
}

bool GoogleCredentials::Replace(std::string_view authorization) {
  if (!tokens_->provider().IsReplaced(authorization.substr(kBearer.size()))) return false;
  Reject(authorization);
  return true;
}

void GoogleCredentials::Reject(std::string_view authorization) {
  if (authorization.starts_with(kBearer)) tokens_->Reject(authorization.substr(kBearer.size()));
}

}  // namespace sluice::gcp
