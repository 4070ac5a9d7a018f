// SPDX-License-Identifier: Apache-2.0
#include "dispatch/http_connector.h"

#include <fmt/format.h>

#include <cerrno>
#include <chrono>
#include <utility>

#include "dispatch/tls_handshake.h"
#include "net/certificate_files.h"
#include "net/tls_pem.h"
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
      certificate_(options.client_certificate) {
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
  curl_easy_setopt(easy_, CURLOPT_SSL_SESSIONID_CACHE, 0L);
  if (LibcurlSharesOpenSsl()) {
    curl_easy_setopt(easy_, CURLOPT_SSL_CTX_FUNCTION, &OnTlsContext);
    curl_easy_setopt(easy_, CURLOPT_SSL_CTX_DATA, this);
  } else if (certificate_ != nullptr) {
    curl_easy_setopt(easy_, CURLOPT_SSLCERT, certificate_->chain_path().c_str());
    curl_easy_setopt(easy_, CURLOPT_SSLKEY, certificate_->key_path().c_str());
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
  lacks_certificates_ = false;
  addresses_ = {};
  const bool is_direct_name = route_->proxy == nullptr &&
                              !route_->destination.address.has_value() &&
                              !route_->failure.has_value();
  // Requests on reused connections also ask the resolver, which keeps its addresses fresh.
  lookup_ = is_direct_name ? resolver_->Resolve(route_->host, now) : nullptr;
  proxied_lookup_ = route_->NeedsLookup() ? resolver_->Resolve(route_->host, now) : nullptr;
}

HttpConnector::Step HttpConnector::Attach(env::MonotonicTime now) {
  if (proxied_lookup_ != nullptr) {
    const env::MonotonicTime give_up_at = begun_at_ + kProxyLookupTimeout;
    if (!proxied_lookup_->is_done && now < give_up_at) return WaitUntil(give_up_at);
    CheckAddressesForProxy(*std::exchange(proxied_lookup_, nullptr), now);
  }
  if (route_->failure.has_value()) return Fail(*route_->failure);
  if (std::unique_ptr<PooledConnection> idle = pool_->Take(*route_, is_last_attempt_, now)) {
    return Use(std::move(idle));
  }
  return AttachNew(now);
}

// The proxy may choose any of the addresses, so all must be allowed. If only the proxy can resolve
// the name, the rules for names decide.
void HttpConnector::CheckAddressesForProxy(const HostLookup& lookup, env::MonotonicTime now) {
  const bool is_resolved = lookup.is_done && !lookup.addresses.empty();
  route_->lookup_expiry = (is_resolved ? lookup.done_at : now) + kAddressLifetime;
  route_->has_exposed_addresses = is_resolved;
  if (!is_resolved) {
    route_->failure = policy_.DenialOfUnresolved(route_->destination);
    // The name may be allowed once it resolves, so a failed lookup must not deny it for a minute.
    if (route_->failure.has_value()) route_->lookup_expiry = env::MonotonicTime::min();
    return;
  }
  for (const std::string& text : lookup.addresses) {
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

const std::string& HttpConnector::peer_name() const {
  return route_->proxy != nullptr ? route_->proxy->name : route_->host;
}

HttpConnector::Step HttpConnector::AttachNew(env::MonotonicTime now) {
  if (route_->proxy != nullptr && lookup_ == nullptr && !peer_name().empty())
    lookup_ = resolver_->Resolve(peer_name(), now);
  if (lookup_ != nullptr && addresses_.empty()) {
    if (!lookup_->is_done) return WaitUntil(env::MonotonicTime::max());
    if (lookup_->addresses.empty()) {
      return Fail(fmt::format("Could not resolve {}: {} ({})",
                              route_->proxy != nullptr ? "proxy" : "host", peer_name(),
                              lookup_->error));
    }
    addresses_ = AddressQueue(lookup_->addresses, resolver_->FirstAddress(peer_name()));
  }
  if (lacks_descriptor_ && !pool_->CloseOldest()) {
    if (now < retry_at_) return Step::kWaiting;
    if (!reactor_->HasDescriptor()) return WaitUntil(now + kDescriptorPollInterval);
  }
  const Step step = Use(pool_->Create(route_, now));
  if (!addresses_.empty()) UseCurrentAddress(now);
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

void HttpConnector::UseCurrentAddress(env::MonotonicTime now) {
  const std::string& address = addresses_.current();
  // The option has no syntax for the zone of a link-local address, so libcurl must resolve it.
  if (address.find('%') != std::string::npos) return;
  // The wildcard is safe, because this connection has a DNS cache of its own.
  resolve_entry_ =
      fmt::format("*:{}:{}", proxy_ != nullptr ? proxy_->port : route_->destination.port,
                  address.find(':') == std::string::npos ? address : "[" + address + "]");
  resolve_list_.data = resolve_entry_.data();
  curl_easy_setopt(easy_, CURLOPT_RESOLVE, &resolve_list_);
  if (addresses_.has_alternative()) pool_->LimitTcpHandshake(*connection_, now);
}

bool HttpConnector::MoveToNextAddress() {
  if (addresses_.empty()) return false;
  if (connection_->was_too_slow) {
    addresses_.Postpone();
  } else {
    addresses_.Drop();
  }
  resolver_->SetFirstAddress(peer_name(), addresses_.empty() ? "" : addresses_.current());
  return !addresses_.empty();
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

void HttpConnector::OnBroken(bool is_timeout, env::MonotonicTime now) {
  if (connection_->long_idle > absl::ZeroDuration()) {
    route_->idle_limit.Failed(connection_->long_idle, now);
  } else if (!is_timeout && connection_->completed_requests == 0) {
    route_->reuse.BrokeWhenNew();
  } else if (!is_timeout && connection_->completed_requests == 1) {
    route_->reuse.BrokeOnFirstReuse(connection_->opened_at, now);
  }
}

void HttpConnector::Detach(bool was_sent, env::MonotonicTime now) {
  curl_socket_t socket = CURL_SOCKET_BAD;
  if (was_sent && route_->reuse.IsAllowed(now))
    curl_easy_getinfo(easy_, CURLINFO_ACTIVESOCKET, &socket);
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

curl_socket_t HttpConnector::OnOpen(void* self, curlsocktype /*purpose*/, curl_sockaddr* address) {
  auto* const connector = static_cast<HttpConnector*>(self);
  if (!connector->MayConnect(&address->addr)) return CURL_SOCKET_BAD;
  const curl_socket_t socket = connector->reactor_->OpenSocket(*address);
  if (socket == CURL_SOCKET_BAD && errno == EMFILE) {
    connector->lacks_descriptor_ = true;
  }
  connector->connection_->socket = socket;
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
  const Status status = connector->PrepareTls(static_cast<SSL_CTX*>(context));
  if (status.ok()) return CURLE_OK;
  connector->failure_ = Message(status);
  connector->lacks_certificates_ = true;
  return CURLE_SSL_CACERT_BADFILE;
}

Status HttpConnector::PrepareTls(SSL_CTX* context) {
  // A resumed session would keep the old client certificate after a renewal.
  SLUICE_ASSIGN_OR_RETURN(
      connection_->verification,
      PrepareHandshake(context, trust_ ? &*trust_ : nullptr,
                       certificate_ == nullptr ? route_->tls_session : nullptr));
  if (certificate_ == nullptr) return {};
  const net::CertificateFiles::Snapshot own = certificate_->Current();
  if (own.pair == nullptr) return own.status;
  return net::UseCertificateAndKey(own.pair->chain_pem, own.pair->key_pem, context);
}

}  // namespace sluice::dispatch
