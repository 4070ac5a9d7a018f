// SPDX-License-Identifier: Apache-2.0
#include "admin/issuer_api.h"

#include <memory>
#include <string>
#include <utility>

#include "admin/json_response.h"

namespace sluice::admin {
namespace {

using net::HttpResponse;

HttpResponse DocumentAt(std::string_view path, dispatch::TokenIssuer& issuer) {
  if (path == dispatch::kDiscoveryPath) return IssuerDocument(issuer.DiscoveryDocument());
  StatusOr<std::string> keys =
      path == dispatch::kCertificatesPath ? issuer.Certificates() : issuer.KeySet();
  return keys.ok() ? IssuerDocument(*std::move(keys)) : ErrorResponse(keys.status());
}

}  // namespace

HttpResponse IssuerDocument(std::string body, bool is_cacheable) {
  HttpResponse response;
  response.body = std::move(body);
  // Must be shorter than kPublishAhead, so that verifiers know a key before it signs.
  response.headers.push_back({"Cache-Control", is_cacheable ? "public, max-age=3600" : "no-store"});
  return response;
}

HttpResponse IssuerApi::LimitCaching(HttpResponse keys) const {
  for (auto& header : keys.headers) {
    if (issuer_->has_keys_in_memory() && header.value.starts_with("public, max-age="))
      header.value = "public, max-age=1";
  }
  return keys;
}

void IssuerApi::Handle(net::HttpRequest request, net::HttpResponder responder) {
  if (request.method != "GET" && request.method != "HEAD") {
    return responder.Send(MethodNotAllowed(request, "GET"));
  }
  if (request.path == dispatch::kDiscoveryPath && !read_shared_)
    return responder.Send(DocumentAt(request.path, *issuer_));
  worker_->Post([this, path = request.path, client = std::move(responder)]() mutable {
    const auto shared = read_shared_ ? read_shared_() : nullptr;
    if (!shared.ok()) return client.Send(ErrorResponse(shared.status()));
    client.Send(LimitCaching(DocumentAt(path, *shared != nullptr ? **shared : *issuer_)));
  });
}

}  // namespace sluice::admin
