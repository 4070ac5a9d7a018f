// SPDX-License-Identifier: Apache-2.0
#pragma once

// Serves /healthz, /readyz, /metrics, /reset, /shutdown and /admin/ by the table in routes.cc.
// docs/reference/admin-api.md describes the requests and responses.
//
// Threading: any thread; never blocks. Ownership: the dependencies outlive this; this outlives its
// callbacks, also those on the engine's lane. Failure: errors are JSON responses.

#include <atomic>
#include <functional>
#include <string_view>
#include <utility>

#include "admin/delivery_guard.h"
#include "admin/handlers.h"
#include "net/http.h"

namespace sluice::admin {

/// Requests with a deferred handler that may be in flight.
inline constexpr int kAdminRequestsOpenMax = 64;

class HttpApi final : public net::HttpHandler {
 public:
  using Phase = handlers::Phase;
  using Dependencies = handlers::Dependencies;

  /// Requires: engine, clock and worker.
  explicit HttpApi(Dependencies dependencies) : context_(std::move(dependencies)) {}

  /// Whether `path` is reserved for this API, even if it has no route.
  [[nodiscard]] static bool Owns(std::string_view path) {
    return path == "/healthz" || path == "/readyz" || path == "/metrics" ||
           path.starts_with("/admin/") || IsEmulatorPath(path);
  }
  /// Whether `path` concerns one node of a cluster, so that no other can serve it.
  [[nodiscard]] static bool IsAboutNode(std::string_view path);

  void Handle(net::HttpRequest request, net::HttpResponder client) override;

  /// The result of /healthz. Before kReady and after it, other paths return 503. kStopping also
  /// ends the calls that wait.
  void SetPhase(Phase phase);
  /// While the disk is nearly full, /healthz returns 503 and all other paths work.
  void SetSpaceLow(bool is_low) { context_.is_space_low = is_low; }

 private:
  void Defer(const std::function<void(const Respond&)>& handle, bool is_exempt,
             net::HttpResponder responder);

  handlers::Context context_;
  std::atomic<int> open_ = 0;
};

}  // namespace sluice::admin
