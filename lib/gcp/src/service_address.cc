// SPDX-License-Identifier: Apache-2.0
#include "sluice/gcp/service_address.h"

#include "base/google_host.h"
#include "base/server_address.h"

namespace sluice::gcp {

StatusOr<ServiceOptions> ParseServiceAddress(std::string_view setting, std::string_view text) {
  SLUICE_ASSIGN_OR_RETURN(const ServerAddress server, ServerAddress::Parse(setting, text));
  ServiceOptions options;
  options.host_port = server.host_port();
  options.is_tls = server.scheme == UrlScheme::kHttps;
  return options;
}

ServiceAddress AddressOf(const ServiceOptions& options, std::string_view google_target) {
  using Kind = Credentials::Kind;
  ServiceAddress address;
  address.target = options.host_port.empty() ? std::string(google_target) : options.host_port;
  address.credentials.key_file = options.key_file;
  const StatusOr<ServerAddress> server = ServerAddress::Parse("the address", address.target);
  // Channels of gRPC C++ also take targets such as dns:///HOST:PORT.
  const std::string host =
      server.ok() ? server->host : address.target.substr(0, address.target.rfind(':'));
  const UrlScheme scheme = SchemeOf(address.target);
  const bool is_tls = options.is_tls || scheme == UrlScheme::kHttps;
  if (options.is_emulator) {
    address.credentials.kind = scheme == UrlScheme::kHttps ? Kind::kTls : Kind::kPlaintext;
  } else if (!options.key_file.empty()) {
    address.credentials.kind = Kind::kServiceAccountKey;
  } else if (IsGoogleHost(host)) {
    address.credentials.kind = Kind::kApplicationDefault;
  } else {
    address.credentials.kind = is_tls ? Kind::kTls : Kind::kPlaintext;
    address.credentials.tls_root_file = options.tls_root_file;
    address.credentials.identity =
        options.identity ? *options.identity : ClientIdentity::FromEnvironment();
  }
  const bool is_contradictory =
      scheme == UrlScheme::kHttp && address.credentials.kind != Kind::kPlaintext;
  if (server.ok() && !is_contradictory) address.target = server->host_port();
  return address;
}

}  // namespace sluice::gcp
