// SPDX-License-Identifier: Apache-2.0
#pragma once

// Serves the token issuer's discovery document and public keys over HTTP, so that the targets of
// tasks can verify the tokens that they receive. These requests need no authorization.
//
// Threading: Handle does not block. The first request for keys generates a key on the worker (a
// shared thread pool).
// Ownership: the issuer and the worker must outlive the IssuerApi.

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
  /// A function that lets a standby serve the cluster's public keys. On a standby, it returns an
  /// issuer that has those keys. On any other node, it returns null. It may block.
  using ReadShared = std::function<StatusOr<std::unique_ptr<dispatch::TokenIssuer>>()>;

  IssuerApi(dispatch::TokenIssuer* issuer, env::Executor* worker, ReadShared read_shared = {})
      : issuer_(issuer), worker_(worker), read_shared_(std::move(read_shared)) {}

  [[nodiscard]] static bool Owns(std::string_view path) {
    return path == dispatch::kDiscoveryPath || path == dispatch::kKeysPath ||
           path == dispatch::kCertificatesPath;
  }
  /// Requires: Owns(request.path).
  void Handle(net::HttpRequest request, net::HttpResponder responder) override;
  /// Shortens the cache lifetime of a response to one second if the issuer has its keys only in
  /// memory. The keys are then lost at a restart, so a target must not keep them in its cache.
  [[nodiscard]] net::HttpResponse LimitCaching(net::HttpResponse keys) const;

 private:
  dispatch::TokenIssuer* const issuer_;
  env::Executor* const worker_;
  const ReadShared read_shared_;
};

}  // namespace sluice::admin
