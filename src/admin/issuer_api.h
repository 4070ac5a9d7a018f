// SPDX-License-Identifier: Apache-2.0
#pragma once

// The issuer's discovery document and public keys over HTTP, for handlers that verify the tokens of
// tasks. They need no authorization.
//
// Threading: Handle does not block; the first request for keys generates one on the worker.
// Ownership: issuer and worker outlive it.

#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "dispatch/tokens/token_issuer.h"
#include "env/executor.h"
#include "net/http.h"

namespace sluice::admin {

[[nodiscard]] net::HttpResponse IssuerDocument(std::string body, bool is_cacheable = true);

class IssuerApi final : public net::HttpHandler {
 public:
  /// On a standby, returns an issuer with the cluster's keys; otherwise null. It may block.
  using ReadShared = std::function<StatusOr<std::unique_ptr<dispatch::TokenIssuer>>()>;

  IssuerApi(dispatch::TokenIssuer* issuer, env::Executor* worker, ReadShared read_shared = {})
      : issuer_(issuer), worker_(worker), read_shared_(std::move(read_shared)) {}

  [[nodiscard]] static bool Owns(std::string_view path) {
    return path == dispatch::kDiscoveryPath || path == dispatch::kKeysPath ||
           path == dispatch::kCertificatesPath;
  }
  /// Requires: Owns(request.path).
  void Handle(net::HttpRequest request, net::HttpResponder responder) override;
  /// Keys that end with the process must not stay in a handler's cache beyond a restart.
  [[nodiscard]] net::HttpResponse LimitCaching(net::HttpResponse keys) const;

 private:
  dispatch::TokenIssuer* const issuer_;
  env::Executor* const worker_;
  const ReadShared read_shared_;
};

}  // namespace sluice::admin
