// SPDX-License-Identifier: Apache-2.0
#pragma once

// The identity with which a channel calls Google's services: headers for each call.
//
// Threading: any thread; channels may share the result.
// Ownership: what its Context names outlives it.

#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "credentials_file.h"
#include "default_credentials.h"
#include "net/client/call_credentials.h"
#include "net/event_loop.h"
#include "sluice/gcp/credentials.h"
#include "sluice/status.h"
#include "token_cache.h"

namespace sluice::gcp {

class GoogleCredentials final : public net::CallCredentials {
 public:
  struct Context {
    net::EventLoop* loop = nullptr;  // on which `providers.http` runs
    ProviderContext providers;
    CredentialsEnvironment environment;
  };

  /// Null for kinds without an identity. Errors: those of MakeChannelCredentials.
  static StatusOr<std::shared_ptr<GoogleCredentials>> Make(const Credentials& credentials,
                                                           const Context& context);

  GoogleCredentials(std::shared_ptr<TokenCache> tokens, std::string quota_project,
                    std::string universe_domain = {})
      : tokens_(std::move(tokens)),
        quota_project_(std::move(quota_project)),
        universe_domain_(std::move(universe_domain)) {}

  /// The value of the header `authorization` for a call of the service at `url`. `done` is called
  /// once: at once on the calling thread, or later on the loop's. Errors: UNAVAILABLE with the
  /// cause; FAILED_PRECONDITION if `url` is not https, since a token is never sent in plaintext;
  /// UNAUTHENTICATED if it is on googleapis.com and the credentials belong to another universe.
  void Get(std::string_view url, Done done) override;

  /// The service has refused this value of `authorization`: later calls wait for a new token.
  void Reject(std::string_view authorization);
  bool Replace(std::string_view authorization) override;

  /// The value of the header `x-goog-user-project`; without one, the header is left out.
  [[nodiscard]] const std::string& quota_project() const { return quota_project_; }

 private:
  const std::shared_ptr<TokenCache> tokens_;
  const std::string quota_project_;
  const std::string universe_domain_;
};

}  // namespace sluice::gcp
