// SPDX-License-Identifier: Apache-2.0
#include "cli/common/client_token.h"

#include "net/client/http_url.h"
#include "sluice/gcp/credentials.h"

namespace sluice::cli {

StatusOr<std::string> ReadClientToken(const std::string& token_file, std::string_view server,
                                      bool is_private) {
  if (token_file.empty()) return std::string();
  if (!is_private) {
    return InvalidArgument(
        "SLUICE_TOKEN_FILE is set, but {} is a remote host without TLS; use "
        "https://, or unset the variable",
        server);
  }
  StatusOr<std::string> token = gcp::ReadTokenFile(token_file);
  if (!token.ok()) return Unavailable("SLUICE_TOKEN_FILE: {}", Message(token.status()));
  return token;
}

Status CheckClientToken(const gcp::ServiceOptions& service) {
  if (service.host_port.empty()) return absl::OkStatus();  // Google's
  const gcp::ServiceAddress address = gcp::AddressOf(service, {});
  const bool is_private = address.credentials.kind != gcp::Credentials::Kind::kPlaintext ||
                          net::IsLoopbackTarget(address.target);
  return ReadClientToken(address.credentials.identity.token_file, address.target, is_private)
      .status();
}

}  // namespace sluice::cli
