// SPDX-License-Identifier: Apache-2.0
#pragma once

// Authenticates the clients of all calls and requests when these arrive. Refuses those that cannot
// be allowed whatever they contain, before their bodies are decoded, and the HTTP requests outside
// the APIs by their rule (admin/routes.cc). CallAccess decides on calls of the APIs when they are
// decoded.
//
// Threading: thread-safe; does not block.
// Ownership: the dependencies outlive this, and this outlives the server.

#include <optional>
#include <string>
#include <string_view>

#include "absl/container/flat_hash_map.h"
#include "access/authenticator.h"
#include "access/call_rules.h"
#include "access/route_rule.h"
#include "front/access/refusals.h"
#include "net/grpc_handler.h"
#include "net/http.h"
#include "sluice/env/clock.h"

namespace sluice::front {

class EntryGuard final : public net::GrpcGuard {
 public:
  struct Dependencies {
    access::Authenticator* authenticator = nullptr;
    const env::Clock* clock = nullptr;  // real time
    Refusals* refusals = nullptr;
    bool has_policies = false;  // stored policies are enforced, so that anybody may have rights
  };
  explicit EntryGuard(const Dependencies& dependencies);

  /// Sets the caller of the call, an access::Caller.
  bool Admit(std::string_view path, net::GrpcCall* call) override;

  /// The refusal of a request, if it must not reach its handler. Otherwise sets `request->caller`.
  /// `is_api`: it is for the REST APIs, whose calls are decided on later.
  /// `rule`: that of any other request; null if it has none, which denies it.
  std::optional<net::HttpResponse> Refuse(net::HttpRequest* request, bool is_api,
                                          const access::RouteRule* rule);

 private:
  [[nodiscard]] bool MayCall(const access::CallRule& rule, const access::Caller& caller) const;
  /// The error for a client that could not be authenticated because of `cause`.
  Status Unknown(const Status& cause, const access::Credentials& credentials, std::string_view peer,
                 std::string call) const;
  Status CheckRoute(const net::HttpRequest& request, const access::Caller& caller,
                    const access::RouteRule* rule);

  const Dependencies parts_;
  absl::flat_hash_map<std::string, const access::CallRule*> rules_;  // by path
};

/// The resource on which `request` needs the permission of `rule`. Empty, which only a role on
/// everything covers, if the request does not name it validly.
[[nodiscard]] std::string ResourceOfRoute(const net::HttpRequest& request,
                                          const access::RouteRule& rule);

/// The caller that EntryGuard has set.
[[nodiscard]] inline access::CallerPtr CallerFrom(const std::shared_ptr<const void>& caller) {
  return std::static_pointer_cast<const access::Caller>(caller);
}

}  // namespace sluice::front
