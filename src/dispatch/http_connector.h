// SPDX-License-Identifier: Apache-2.0
#pragma once

// Provides the connection for each request of one libcurl handle: it takes one from the pool, or
// resolves the host and prepares a new one. It applies the outbound policy and the TLS settings.
//
// libcurl gets one address of the host at a time. Given a list, version 7.88 closes the socket of
// an address that has failed, but opens the next one only when some other timer fires.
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

#include "dispatch/address_queue.h"
#include "dispatch/connection_pool.h"
#include "dispatch/curl_reactor.h"
#include "dispatch/curl_trust.h"
#include "dispatch/http_options.h"
#include "dispatch/name_resolver.h"
#include "dispatch/outbound_policy.h"
#include "dispatch/route_cache.h"
#include "sluice/env/monotonic_clock.h"
#include "sluice/status.h"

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
  void OnBroken(bool is_timeout, env::MonotonicTime now);
  /// Removes the handle from the reactor, and returns its connection to the pool if it is still
  /// open. `was_sent` tells whether the request got as far as being sent.
  void Detach(bool was_sent, env::MonotonicTime now);
  /// The current address has failed before the request was sent, so later connections begin with
  /// the next one. Returns whether this request has one left. Requires: it is attached.
  bool MoveToNextAddress();

  [[nodiscard]] bool is_attached() const { return connection_ != nullptr; }
  /// Whether the attached connection has served a request before.
  [[nodiscard]] bool is_reused() const { return connection_->completed_requests > 0; }
  [[nodiscard]] const Route& route() const { return *route_; }
  [[nodiscard]] env::MonotonicTime retry_at() const { return retry_at_; }
  /// Whether a socket could not be opened for lack of file descriptors. Attach then frees one, or
  /// waits for one.
  [[nodiscard]] bool lacks_descriptor() const { return lacks_descriptor_; }
  /// Why there is no connection, if the reason is known here and not to libcurl.
  [[nodiscard]] const std::optional<std::string>& failure() const { return failure_; }
  /// Whether that reason is that the name of the target, or of its proxy, has no addresses.
  [[nodiscard]] bool is_host_unknown() const;
  /// Whether that reason is that our own certificates, or those that we trust, cannot be loaded.
  [[nodiscard]] bool lacks_certificates() const { return lacks_certificates_; }
  /// Whether Attach waits for the addresses of the proxy.
  [[nodiscard]] bool is_resolving_proxy() const {
    return route_->proxy != nullptr && lookup_ != nullptr && !lookup_->is_done;
  }

 private:
  static curl_socket_t OnOpen(void* self, curlsocktype purpose, curl_sockaddr* address);
  static CURLcode OnTlsContext(CURL* easy, void* context, void* self);

  void SetTlsOptions(const HttpTransferOptions& options);
  void CheckAddressesForProxy(const HostLookup& lookup, env::MonotonicTime now);
  Step AttachNew(env::MonotonicTime now);
  Step Use(std::unique_ptr<PooledConnection> connection);
  /// The name of the host to connect to, which is the proxy if there is one.
  [[nodiscard]] const std::string& peer_name() const;
  void UseCurrentAddress(env::MonotonicTime now);
  Status PrepareTls(SSL_CTX* context);
  Step WaitUntil(env::MonotonicTime time);
  Step Fail(std::string why);
  bool MayConnect(const sockaddr* address);

  CURL* const easy_;
  const OutboundPolicy& policy_;
  CurlReactor* const reactor_;
  NameResolver* const resolver_;
  ConnectionPool* const pool_;
  ClientCertificate* const certificate_;  // null if there is none
  std::optional<CurlTrust> trust_;        // empty if servers are not verified
  const HttpProxy* proxy_ = nullptr;      // the one that `easy_` is set to

  // The state of the current request.
  std::shared_ptr<Route> route_;
  std::shared_ptr<const HostLookup> lookup_;          // of `peer_name()`; null if none is needed
  std::shared_ptr<const HostLookup> proxied_lookup_;  // of a target behind a proxy, until checked
  AddressQueue addresses_;                            // empty until a new connection is needed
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
  bool lacks_certificates_ = false;
};

}  // namespace sluice::dispatch
