// SPDX-License-Identifier: Apache-2.0
#include "dispatch/http_connector.h"

#include <fmt/format.h>

#include <cerrno>
#include <chrono>
#include <utility>

#include "dispatch/tls_handshake.h"
#include "sluice/status.h"

namespace sluice::dispatch {
namespace {

constexpr long kKeepAliveIdleSeconds = 60;
// Behind a proxy, the local name servers may not respond for external names at all.
constexpr auto kProxyLookupTimeout = std::chrono::seconds(5);
// Any thread of the process may free a descriptor, so there is no event to wait for.
constexpr auto kDescriptorPollInterval = std::chrono::milliseconds(100);

}  // namespace

HttpConnector::HttpConnector(CURL* easy, const HttpTransferOptions& options,
                             const OutboundPolicy& policy, CurlReactor* reactor,
                             NameResolver* resolver, ConnectionPool* pool)
    : easy_(easy),
      policy_(policy),
      reactor_(reactor),
      resolver_(resolver),
      pool_(pool),
      // A resumed session would keep the old client certificate after a renewal.
      resumes_sessions_(options.client_certificate_file.empty()) {
  curl_easy_setopt(easy_, CURLOPT_PROXY, "");
  curl_easy_setopt(easy_, CURLOPT_NOPROXY, "");
  // A handler may work for half an hour without sending a byte. Keep-alive probes keep firewalls
  // and NAT from dropping the connection.
  curl_easy_setopt(easy_, CURLOPT_TCP_KEEPALIVE, 1L);
  curl_easy_setopt(easy_, CURLOPT_TCP_KEEPIDLE, kKeepAliveIdleSeconds);
  curl_easy_setopt(easy_, CURLOPT_TCP_KEEPINTVL, kKeepAliveIdleSeconds);
  curl_easy_setopt(easy_, CURLOPT_OPENSOCKETFUNCTION, &OnOpen);
  curl_easy_setopt(easy_, CURLOPT_OPENSOCKETDATA, this);
  SetTlsOptions(options);
}

void HttpConnector::SetTlsOptions(const HttpTransferOptions& options) {
  if (options.is_tls_verified) {
    trust_.emplace(easy_, options.ca_file);
  } else {
    curl_easy_setopt(easy_, CURLOPT_SSL_VERIFYPEER, 0L);
    curl_easy_setopt(easy_, CURLOPT_SSL_VERIFYHOST, 0L);
  }
  if (!options.client_certificate_file.empty()) {
    curl_easy_setopt(easy_, CURLOPT_SSLCERT, options.client_certificate_file.c_str());
    curl_easy_setopt(easy_, CURLOPT_SSLKEY, options.client_key_file.c_str());
  }
  curl_easy_setopt(easy_, CURLOPT_SSL_SESSIONID_CACHE, 0L);
  if (LibcurlSharesOpenSsl()) {
    curl_easy_setopt(easy_, CURLOPT_SSL_CTX_FUNCTION, &OnTlsContext);
    curl_easy_setopt(easy_, CURLOPT_SSL_CTX_DATA, this);
  }
}

void HttpConnector::Reset(std::shared_ptr<Route> route, bool is_last_attempt,
                          env::MonotonicTime now) {
  route_ = std::move(route);
  is_last_attempt_ = is_last_attempt;
  begun_at_ = now;
  failure_.reset();
  has_allowed_address_ = false;
  lacks_descriptor_ = false;
  // Requests on reused connections also ask the resolver, which keeps its addresses fresh.
  const bool needs_lookup = route_->proxy != nullptr ? route_->NeedsLookup()
                                                     : !route_->destination.address.has_value() &&
                                                           !route_->failure.has_value();
  lookup_ = needs_lookup ? resolver_->Resolve(route_->host, now) : nullptr;
}

HttpConnector::Step HttpConnector::Attach(env::MonotonicTime now) {
  if (route_->proxy != nullptr && lookup_ != nullptr) {
    const env::MonotonicTime give_up_at = begun_at_ + kProxyLookupTimeout;
    if (!lookup_->is_done && now < give_up_at) return WaitUntil(give_up_at);
    CheckAddressesForProxy(now);
    lookup_ = nullptr;
  }
  if (route_->failure.has_value()) return Fail(*route_->failure);
  if (std::unique_ptr<PooledConnection> idle = pool_->Take(*route_, is_last_attempt_, now)) {
    return Use(std::move(idle));
  }
  return AttachNew(now);
}

// The proxy may choose any of the addresses, so all must be allowed. If only the proxy can resolve
// the name, the rules for names decide.
void HttpConnector::CheckAddressesForProxy(env::MonotonicTime now) {
  const bool is_resolved = lookup_->is_done && !lookup_->addresses.empty();
  route_->lookup_expiry = (is_resolved ? lookup_->done_at : now) + kAddressLifetime;
  route_->has_exposed_addresses = is_resolved;
  if (!is_resolved) {
    route_->failure = policy_.Denial(route_->destination);
    return;
  }
  for (const std::string& text : lookup_->addresses) {
    const std::optional<IpAddress> address = IpAddress::Parse(text.substr(0, text.find('%')));
    SLUICE_CHECK(address.has_value(), "the resolver returns numeric addresses");
    const Destination destination = route_->destination.At(*address);
    route_->failure = policy_.Denial(destination);
    if (route_->failure.has_value() || !policy_.ExposesResponses(destination)) {
      route_->has_exposed_addresses = false;
    }
    if (route_->failure.has_value()) return;
  }
}

bool HttpConnector::is_host_unknown() const {
  return lookup_ != nullptr && lookup_->is_done && lookup_->addresses.empty();
}

HttpConnector::Step HttpConnector::AttachNew(env::MonotonicTime now) {
  if (lookup_ != nullptr) {
    if (!lookup_->is_done) return WaitUntil(env::MonotonicTime::max());
    if (lookup_->addresses.empty()) {
      return Fail(fmt::format("Could not resolve host: {} ({})", route_->host, lookup_->error));
    }
  }
  if (lacks_descriptor_ && !pool_->CloseOldest()) {
    if (now < retry_at_) return Step::kWaiting;
    if (!reactor_->HasDescriptor()) return WaitUntil(now + kDescriptorPollInterval);
  }
  const Step step = Use(pool_->Create(route_, now));
  if (lookup_ != nullptr) PassAddressesToLibcurl();
  return step;
}

HttpConnector::Step HttpConnector::Use(std::unique_ptr<PooledConnection> connection) {
  connection_ = std::move(connection);
  lacks_descriptor_ = false;
  curl_easy_setopt(easy_, CURLOPT_SHARE, connection_->share.get());
  curl_easy_setopt(easy_, CURLOPT_RESOLVE, nullptr);
  if (std::exchange(proxy_, route_->proxy) != route_->proxy) {
    curl_easy_setopt(easy_, CURLOPT_PROXY, proxy_ != nullptr ? proxy_->url.c_str() : "");
    curl_easy_setopt(easy_, CURLOPT_PROXYPORT, proxy_ != nullptr ? long{proxy_->port} : 0L);
  }
  return Step::kAttached;
}

void HttpConnector::PassAddressesToLibcurl() {
  // The wildcard is safe, because this connection has a DNS cache of its own.
  resolve_entry_ = fmt::format("*:{}:", route_->destination.port);
  for (const std::string& address : lookup_->addresses) {
    // The option has no syntax for the zone of a link-local address, so libcurl must resolve it.
    if (address.find('%') != std::string::npos) return;
    resolve_entry_ += address.find(':') == std::string::npos ? address : "[" + address + "]";
    resolve_entry_ += ',';
  }
  resolve_entry_.pop_back();
  resolve_list_.data = resolve_entry_.data();
  curl_easy_setopt(easy_, CURLOPT_RESOLVE, &resolve_list_);
}

HttpConnector::Step HttpConnector::WaitUntil(env::MonotonicTime time) {
  retry_at_ = time;
  return Step::kWaiting;
}

HttpConnector::Step HttpConnector::Fail(std::string why) {
  failure_ = std::move(why);
  return Step::kFailed;
}

void HttpConnector::OnSending() {
  const curl_tlssessioninfo* info = nullptr;
  if (connection_->verification != nullptr) curl_easy_getinfo(easy_, CURLINFO_TLS_SSL_PTR, &info);
  tls_ = info == nullptr ? nullptr : static_cast<const SSL*>(info->internals);
}

void HttpConnector::OnBroken(env::MonotonicTime now) {
  if (connection_->long_idle > absl::ZeroDuration())
    route_->idle_limit.Failed(connection_->long_idle, now);
}

void HttpConnector::Detach(bool was_sent, env::MonotonicTime now) {
  curl_socket_t socket = CURL_SOCKET_BAD;
  if (was_sent) curl_easy_getinfo(easy_, CURLINFO_ACTIVESOCKET, &socket);
  // The next request would take bytes that follow this response for the beginning of its own.
  if (socket != CURL_SOCKET_BAD && tls_ != nullptr && SSL_has_pending(tls_) == 1)
    socket = CURL_SOCKET_BAD;
  reactor_->Remove(easy_);
  curl_easy_setopt(easy_, CURLOPT_SHARE, nullptr);
  // After a failed handshake, the next one must be a full one. The saved session may be the cause,
  // and it would hide a certificate that has been corrected since.
  if (!was_sent && connection_->verification != nullptr) route_->tls_session->session.reset();
  if (socket != CURL_SOCKET_BAD) pool_->Return(std::move(connection_), socket, now);
  connection_ = nullptr;
  if (lacks_descriptor_) retry_at_ = now + kDescriptorPollInterval;
}

/// After a refusal, libcurl continues with the next address of the host.
curl_socket_t HttpConnector::OnOpen(void* self, curlsocktype /*purpose*/, curl_sockaddr* address) {
  auto* const connector = static_cast<HttpConnector*>(self);
  if (!connector->MayConnect(&address->addr)) return CURL_SOCKET_BAD;
  const curl_socket_t socket = connector->reactor_->OpenSocket(*address);
  if (socket == CURL_SOCKET_BAD && errno == EMFILE) {
    connector->lacks_descriptor_ = true;
  }
  return socket;
}

bool HttpConnector::MayConnect(const sockaddr* address) {
  if (proxy_ != nullptr) return true;  // the proxy's own address
  const std::optional<IpAddress> resolved = IpAddress::Of(address);
  if (!resolved.has_value()) return false;
  std::optional<std::string> denial = policy_.Denial(route_->destination.At(*resolved));
  if (!denial.has_value()) {
    has_allowed_address_ = true;
    failure_.reset();
    return true;
  }
  // A denial explains a failure only if all addresses are denied.
  if (!has_allowed_address_ && !failure_.has_value()) failure_ = std::move(denial);
  return false;
}

CURLcode HttpConnector::OnTlsContext(CURL* /*easy*/, void* context, void* self) {
  auto* const connector = static_cast<HttpConnector*>(self);
  auto verification = PrepareHandshake(
      static_cast<SSL_CTX*>(context), connector->trust_ ? &*connector->trust_ : nullptr,
      connector->resumes_sessions_ ? connector->route_->tls_session : nullptr);
  if (!verification.ok()) {
    connector->failure_ = Message(verification.status());
    return CURLE_SSL_CACERT_BADFILE;
  }
  connector->connection_->verification = *std::move(verification);
  return CURLE_OK;
}

}  // namespace sluice::dispatch
