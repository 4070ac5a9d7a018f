// SPDX-License-Identifier: Apache-2.0
#include "service_location.h"

#include <optional>
#include <utility>

#include "base/google_host.h"
#include "blank.h"
#include "option_parsing.h"

namespace sluice::sink {
namespace {

Status CheckLocation(std::string_view prefix, const std::optional<Endpoint>& emulator,
                     const std::optional<ServiceEndpoint>& endpoint, bool has_key_file) {
  const auto key = [prefix](std::string_view name) { return fmt::format("{}{}", prefix, name); };
  if (emulator && has_key_file) {
    return FailedPrecondition("{} and {} are mutually exclusive: an emulator takes no credentials",
                              key(kKeyFileKey), key(kEmulatorEndpointKey));
  }
  if (emulator && endpoint) {
    return FailedPrecondition("{} and {} are mutually exclusive", key(kEndpointKey),
                              key(kEmulatorEndpointKey));
  }
  if (!endpoint) return {};
  const Endpoint& address = endpoint->address;
  if (address.is_http() && (endpoint->is_tls || IsGoogleHost(address.host()))) {
    return FailedPrecondition("{} {} is plaintext, but {}; use https://", key(kEndpointKey),
                              address.text(),
                              endpoint->is_tls ? key(kTlsKey) + " is set" : "Google requires TLS");
  }
  if (has_key_file && !endpoint->uses_tls()) {
    return FailedPrecondition(
        "{} is set and {} {} is plaintext, but credentials need TLS; use https://",
        key(kKeyFileKey), key(kEndpointKey), address.text());
  }
  if (has_key_file && !endpoint->tls_root_file.empty()) {
    return FailedPrecondition(
        "{} and {} are mutually exclusive: calls with a key trust the system's certificates",
        key(kTlsRootFileKey), key(kKeyFileKey));
  }
  return {};
}

}  // namespace

std::vector<OptionRow<ServiceLocation>> ServiceLocationRows() {
  using L = ServiceLocation;
  return {
      {kEndpointKey, OptionKind::kValue, "ADDRESS",
       "A Sluice server: HOST:PORT or a URL. Default: Google", StoreIn(ParseAddress, &L::endpoint)},
      {kEmulatorEndpointKey, OptionKind::kValue, "ADDRESS",
       "Address of an emulator, which gets one connection and no credentials",
       StoreIn(ParseAddress, &L::emulator_endpoint)},
      {kTlsKey, OptionKind::kSwitch, "", "Connect to the server with TLS; implied by https://",
       StoreIn(ParseBool, &L::is_tls)},
      {kTlsRootFileKey, OptionKind::kValue, "FILE",
       "Trusted certificates, PEM. Default: the system's", StoreIn(AnyText, &L::tls_root_file)},
      {kKeyFileKey, OptionKind::kValue, "FILE",
       "Service account key for Google; read once at startup",
       StoreIn(ParseKeyFilePath, &L::key_file)},
  };
}

StatusOr<std::string> ParseAddress(std::string_view text) {
  SLUICE_RETURN_IF_ERROR(Endpoint::Parse("the address", text).status());
  return std::string(text);
}

StatusOr<std::string> ParseKeyFilePath(std::string_view text) {
  if (IsBlank(text)) return InvalidArgument("the path must not be blank");
  return std::string(text);
}

Status ServiceLocation::ApplyTo(SinkSettings* settings, std::string_view prefix) const {
  if (!endpoint.empty()) {
    SLUICE_ASSIGN_OR_RETURN(Endpoint address, Endpoint::Parse(kEndpointKey, endpoint));
    settings->endpoint = ServiceEndpoint{std::move(address), is_tls, tls_root_file};
  } else if (is_tls || !tls_root_file.empty()) {
    return InvalidArgument("{}{} requires {}{}", prefix, is_tls ? kTlsKey : kTlsRootFileKey, prefix,
                           kEndpointKey);
  }
  if (!emulator_endpoint.empty()) {
    SLUICE_ASSIGN_OR_RETURN(settings->emulator_endpoint,
                            Endpoint::Parse(kEmulatorEndpointKey, emulator_endpoint));
  }
  if (!key_file.empty()) settings->service_account_key_file = key_file;
  return CheckLocation(prefix, settings->emulator_endpoint, settings->endpoint, !key_file.empty());
}

Status CheckPlace(const std::optional<Endpoint>& emulator_endpoint,
                  const std::optional<ServiceEndpoint>& endpoint,
                  const std::optional<std::string>& service_account_key_file) {
  return CheckLocation("", emulator_endpoint, endpoint, service_account_key_file.has_value());
}

}  // namespace sluice::sink
