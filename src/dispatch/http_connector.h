// SPDX-License-Identifier: Apache-2.0
#pragma once

// Provides the connection for each request of one libcurl handle: it takes one from the pool, or
// resolves the host and prepares a new one. It applies the outbound policy and the TLS settings.
//
// The outbound policy sees each address just before its socket is opened, so a name cannot change
// its address between check and use. A proxy resolves names itself, so a request through a proxy is
// preceded by a check of all addresses of the name.
//
// Threading: one thread.

#include <curl/curl.h>

#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "dispatch/connection_pool.h"
#include "dispatch/curl_reactor.h"
#include "dispatch/curl_trust.h"
#include "dispatch/http_options.h"
#include "dispatch/name_resolver.h"
#include "dispatch/outbound_policy.h"
#include "dispatch/route_cache.h"
#include "sluice/env/monotonic_clock.h"

namespace sluice::dispatch {

class HttpConnector {
 public:
  enum class Step : std::uint8_t {
    kAttached,  // the handle can be added to the reactor
    kWaiting,   // call Attach again when a lookup has ended, and at `retry_at()`
    kFailed,    // `failure()` has the reason
  };

  /// All arguments must outlive the connector.
  HttpConnector(CURL* easy, const HttpTransferOptions& options, const OutboundPolicy& policy,
                CurlReactor* reactor, NameResolver* resolver, ConnectionPool* pool);
  HttpConnector(const HttpConnector&) = delete;
  HttpConnector& operator=(const HttpConnector&) = delete;

  /// Begins a request on `route`.
  void Reset(std::shared_ptr<Route> route, bool is_last_attempt, env::MonotonicTime now);
  /// Attaches a connection to the handle, if that is possible now.
  Step Attach(env::MonotonicTime now);
  /// The request is about to be sent.
  void OnSending();
  /// The connection has broken or timed out before any response. Requires: it is attached.
  void OnBroken(env::MonotonicTime now);
  /// Removes the handle from the reactor, and returns its connection to the pool if it is still
  /// open. `was_sent` tells whether the request got as far as being sent.
  void Detach(bool was_sent, env::MonotonicTime now);

  [[nodiscard]] bool is_attached() const { return connection_ != nullptr; }
  [[nodiscard]] const Route& route() const { return *route_; }
  [[nodiscard]] env::MonotonicTime retry_at() const { return retry_at_; }
  /// Whether a socket could not be opened for lack of file descriptors. Attach then frees one, or
  /// waits for one.
  [[nodiscard]] bool lacks_descriptor() const { return lacks_descriptor_; }
  /// Why there is no connection, if the reason is known here and not to libcurl.
  [[nodiscard]] const std::optional<std::string>& failure() const { return failure_; }
  [[nodiscard]] bool is_host_unknown() const;

 private:
  static curl_socket_t OnOpen(void* self, curlsocktype purpose, curl_sockaddr* address);
  static CURLcode OnTlsContext(CURL* easy, void* context, void* self);

  void SetTlsOptions(const HttpTransferOptions& options);
  void CheckAddressesForProxy(env::MonotonicTime now);
  Step AttachNew(env::MonotonicTime now);
  Step Use(std::unique_ptr<PooledConnection> connection);
  void PassAddressesToLibcurl();
  Step WaitUntil(env::MonotonicTime time);
  Step Fail(std::string why);
  bool MayConnect(const sockaddr* address);

  CURL* const easy_;
  const OutboundPolicy& policy_;
  CurlReactor* const reactor_;
  NameResolver* const resolver_;
  ConnectionPool* const pool_;
  const bool resumes_sessions_;
  std::optional<CurlTrust> trust_;    // empty if servers are not verified
  const HttpProxy* proxy_ = nullptr;  // the one that `easy_` is set to

  // The state of the current request.
  std::shared_ptr<Route> route_;
  std::shared_ptr<const HostLookup> lookup_;  // null if no name needs to be resolved
  std::unique_ptr<PooledConnection> connection_;
  std::string resolve_entry_;  // for CURLOPT_RESOLVE
  curl_slist resolve_list_{};
  env::MonotonicTime begun_at_;
  env::MonotonicTime retry_at_;
  std::optional<std::string> failure_;
  const SSL* tls_ = nullptr;  // of the connection, as long as that is open
  bool is_last_attempt_ = false;
  bool has_allowed_address_ = false;
  bool lacks_descriptor_ = false;
};

}  // namespace sluice::dispatch
