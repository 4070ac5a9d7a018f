// SPDX-License-Identifier: Apache-2.0
#pragma once

// Provides the connection for each request of one libcurl handle: it takes one from the pool, or
// resolves the host and prepares a new one. It applies the outbound policy and the TLS settings.
//
// The connector gives libcurl one address of the host at a time. If libcurl 7.88 gets a list, it
// closes the socket of an address that has failed, but opens the socket for the next address only
// when one of its timers happens to fire, which delays the request.
//
// The outbound policy decides which destinations may be reached (outbound_policy.h). It checks each
// address just before the socket is opened, so a name cannot change its address between check and
// use. A proxy resolves names itself, so the connector checks all addresses of the name before it
// sends a request through a proxy.
//
// Threading: a connector is used by one thread.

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
    kWaiting,   // call Attach again when a DNS lookup has ended, and at `retry_at()`
    kFailed,    // `failure()` has the reason
  };

  /// All arguments must outlive the connector.
  HttpConnector(CURL* easy, const HttpTransferOptions& options, const OutboundPolicy& policy,
                CurlReactor* reactor, NameResolver* resolver, ConnectionPool* pool);
  HttpConnector(const HttpConnector&) = delete;
  HttpConnector& operator=(const HttpConnector&) = delete;

  /// Begins a request to the scheme, host and port that `route` describes (route_cache.h).
  void Reset(std::shared_ptr<Route> route, bool is_last_attempt, env::MonotonicTime now);
  /// Attaches a connection to the handle, if that is possible now.
  Step Attach(env::MonotonicTime now);
  /// Tells the connector that the request is about to be sent.
  void OnSending();
  /// Tells the connector that the connection has broken or timed out before any response arrived.
  /// Requires: a connection is attached.
  void OnBroken(bool is_timeout, env::MonotonicTime now);
  /// Removes the handle from the reactor, and returns its connection to the pool if it is still
  /// open. `was_sent` tells whether the request got as far as being sent.
  void Detach(bool was_sent, env::MonotonicTime now);
  /// Moves on from an address that has failed before the request was sent. Later connections to the
  /// host also begin with the next address. Returns whether this request has an address left to
  /// try.
  /// Requires: a connection is attached.
  bool MoveToNextAddress();

  [[nodiscard]] bool is_attached() const { return connection_ != nullptr; }
  /// Returns whether the attached connection has served a request before.
  [[nodiscard]] bool is_reused() const { return connection_->completed_requests > 0; }
  [[nodiscard]] const Route& route() const { return *route_; }
  [[nodiscard]] env::MonotonicTime retry_at() const { return retry_at_; }
  /// Returns whether a socket could not be opened for lack of file descriptors. The next Attach
  /// then closes an idle connection to free a descriptor, or waits until one is free.
  [[nodiscard]] bool lacks_descriptor() const { return lacks_descriptor_; }
  /// Returns the reason why there is no connection, if the connector knows it. Otherwise the reason
  /// has to come from libcurl.
  [[nodiscard]] const std::optional<std::string>& failure() const { return failure_; }
  /// Returns whether the connection failed because the name of the target, or of its proxy, has no
  /// addresses.
  [[nodiscard]] bool is_host_unknown() const;
  /// Returns whether the connection failed because our client certificate or the trusted
  /// certificates cannot be loaded.
  [[nodiscard]] bool lacks_certificates() const { return lacks_certificates_; }
  /// Returns whether Attach is waiting for the DNS lookup of the proxy.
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
  /// Returns the name of the host to connect to, which is the proxy if there is one.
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
  /// The client certificate, or null if none is configured.
  net::CertificateFiles* const certificate_;
  /// The verifier of server certificates, or nullopt if verification is turned off.
  std::optional<CurlTrust> trust_;
  /// The proxy that `easy_` is currently set to use, or null for direct connections.
  const HttpProxy* proxy_ = nullptr;

  // The state of the current request.
  std::shared_ptr<Route> route_;
  /// The DNS lookup of `peer_name()`, or null if no lookup is needed.
  std::shared_ptr<const HostLookup> lookup_;
  /// The DNS lookup of a target behind a proxy. It is reset once the policy has checked its result.
  std::shared_ptr<const HostLookup> proxied_lookup_;
  /// The addresses that are left to try. The queue is empty until a new connection is needed.
  AddressQueue addresses_;
  std::unique_ptr<PooledConnection> connection_;
  std::string resolve_entry_;  // for CURLOPT_RESOLVE
  curl_slist resolve_list_{};
  env::MonotonicTime begun_at_;
  env::MonotonicTime retry_at_;
  std::optional<std::string> failure_;
  /// The OpenSSL object of the connection. The pointer is valid only while the connection is open.
  const SSL* tls_ = nullptr;
  bool is_last_attempt_ = false;
  bool has_allowed_address_ = false;
  bool lacks_descriptor_ = false;
  bool lacks_certificates_ = false;
};

}  // namespace sluice::dispatch
