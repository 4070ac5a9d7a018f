// SPDX-License-Identifier: Apache-2.0
#pragma once

// Serves /healthz, /readyz, /metrics, /reset, /shutdown and /admin/, using the table in routes.cc
// to find each request's handler. docs/reference/admin-calls.md lists the calls, and src/responses
// defines their requests and responses.
//
// Threading: any thread may call the methods, and none of them blocks.
// Ownership: the dependencies must outlive the HttpApi. The HttpApi must outlive its callbacks,
// including callbacks that run on the lane (the engine's thread).
// Failure: errors are sent to the client as JSON responses.

#include <atomic>
#include <functional>
#include <string_view>
#include <utility>

#include "admin/delivery_guard.h"
#include "admin/handlers.h"
#include "net/http.h"

namespace sluice::admin {

/// The maximum number of requests that may wait for their response at once. It applies to handlers
/// that respond asynchronously (handlers::Stepped and handlers::Deferred).
inline constexpr int kAdminRequestsOpenMax = 64;

class HttpApi final : public net::HttpHandler {
 public:
  using Phase = handlers::Phase;
  using Dependencies = handlers::Dependencies;

  /// Requires: `engine`, `clock` and `worker` are set in `dependencies`.
  explicit HttpApi(Dependencies dependencies) : context_(std::move(dependencies)) {}

  /// Whether `path` is reserved for this API, even if it has no route.
  [[nodiscard]] static bool Owns(std::string_view path) {
    return path == "/healthz" || path == "/readyz" || path == "/metrics" ||
           path.starts_with("/admin/") || IsEmulatorPath(path);
  }
  /// Whether `path` concerns the cluster node that receives the request, so that no other node can
  /// serve it.
  [[nodiscard]] static bool IsAboutNode(std::string_view path);

  void Handle(net::HttpRequest request, net::HttpResponder client) override;

  /// Sets the phase that /healthz and /readyz report. In any phase but kReady, all paths of this
  /// API return 503. kStopping also ends the calls to /admin/v1/wait that are in progress.
  void SetPhase(Phase phase);
  /// While the disk is nearly full, /healthz returns 503 and all other paths work.
  void SetSpaceLow(bool is_low) { context_.is_space_low = is_low; }
  void SetWaitsForSpace(bool is_waiting) { context_.waits_for_space = is_waiting; }

 private:
  void Defer(const std::function<void(const Respond&)>& handle, bool is_exempt,
             net::HttpResponder responder);

  handlers::Context context_;
  std::atomic<int> open_ = 0;
};

}  // namespace sluice::admin
