// SPDX-License-Identifier: Apache-2.0
#include "server/delivery_settings.h"

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "net/tls_client_context.h"

namespace sluice::server {
namespace {

StatusOr<std::vector<dispatch::HostPattern>> HostPatterns(const std::vector<std::string>& texts) {
  std::vector<dispatch::HostPattern> patterns;
  for (const std::string& text : texts) {
    SLUICE_ASSIGN_OR_RETURN(dispatch::HostPattern pattern, dispatch::HostPattern::Parse(text));
    patterns.push_back(std::move(pattern));
  }
  return patterns;
}

StatusOr<dispatch::ProxyTable> LoadProxies(
    const config::DeliveryOptions& options,
    const std::function<const char*(const char*)>& read_variable) {
  dispatch::ProxyTable table;
  if (options.proxy_from_environment) {
    if (!options.proxy.empty()) {
      return InvalidArgument("set either dispatch.proxy or dispatch.proxy_from_environment");
    }
    SLUICE_ASSIGN_OR_RETURN(
        table, dispatch::ProxyTable::FromEnvironment(read_variable, options.no_proxy.empty()));
  } else if (!options.proxy.empty()) {
    SLUICE_ASSIGN_OR_RETURN(table.for_http, dispatch::HttpProxy::Parse(options.proxy));
    table.for_https = table.for_http;
  } else if (!options.no_proxy.empty()) {
    return InvalidArgument(
        "dispatch.no_proxy needs dispatch.proxy or dispatch.proxy_from_environment");
  }
  for (const std::string& entry : options.no_proxy) {
    SLUICE_RETURN_IF_ERROR(table.AddException(entry));
  }
  return table;
}

Status CheckCertificates(const config::DeliveryOptions& options, bool is_verified) {
  if (!options.ca.empty()) {
    if (!is_verified) {
      return InvalidArgument("dispatch.ca has no effect with dispatch.skip_tls_verification");
    }
    const Status status = net::TlsClientContext::Make(options.ca).status();
    if (!status.ok()) return InvalidArgument("dispatch.ca: {}", Message(status));
  }
  if (options.client_cert.empty() != options.client_key.empty()) {
    return InvalidArgument("set both dispatch.client_cert and dispatch.client_key, or neither");
  }
  if (options.client_cert.empty()) return {};
  const Status status =
      net::TlsClientContext::Make(options.ca, {options.client_cert, options.client_key}).status();
  return status.ok() ? status : InvalidArgument("dispatch.client_cert: {}", Message(status));
}

}  // namespace

StatusOr<dispatch::HttpClient::Options> LoadDeliverySettings(
    const config::ServerOptions& options,
    const std::function<const char*(const char*)>& read_variable) {
  const config::DeliveryOptions& delivery = options.delivery;
  dispatch::HttpClient::Options client;
  SLUICE_ASSIGN_OR_RETURN(auto allowed, HostPatterns(delivery.allow));
  SLUICE_ASSIGN_OR_RETURN(auto denied, HostPatterns(delivery.deny));
  client.policy =
      dispatch::OutboundPolicy(std::move(allowed), std::move(denied), delivery.public_only);
  SLUICE_ASSIGN_OR_RETURN(client.proxies, LoadProxies(delivery, read_variable));
  client.transfer.is_tls_verified = !options.dispatch_skip_tls_verification;
  SLUICE_RETURN_IF_ERROR(CheckCertificates(delivery, client.transfer.is_tls_verified));
  client.transfer.ca_file = delivery.ca;
  client.transfer.redirects_max = options.dispatch_follow_redirects ? dispatch::kRedirectsMax : 0;
  client.transfer.kept_body_bytes_max = delivery.response_bytes_max;
  client.transfer.keeps_private_responses =
      std::ranges::all_of(options.listen, &config::ListenAddress::is_loopback);
  client.transfer.allows_private_results = client.transfer.keeps_private_responses;
  return client;
}

}  // namespace sluice::server
