// SPDX-License-Identifier: Apache-2.0
#include "cli/common/server_url.h"

#include <algorithm>
#include <cstddef>
#include <optional>

#include "config/server_options.h"

namespace sluice::cli {

namespace {

/// For an address without a port: the address with the default port, for the error message.
std::optional<std::string> WithPort(std::string_view address) {
  const bool is_bare_ipv6 = !address.starts_with('[') && std::ranges::count(address, ':') > 1;
  const std::size_t colon = address.rfind(':');
  const bool has_colon = !is_bare_ipv6 && colon != std::string_view::npos &&
                         address.find(']', colon) == std::string_view::npos;
  if (has_colon && colon + 1 < address.size()) return std::nullopt;
  const std::string host = is_bare_ipv6
                               ? fmt::format("[{}]", address)
                               : std::string(has_colon ? address.substr(0, colon) : address);
  return fmt::format("{}:{}", host, config::ListenAddress{}.port);
}

}  // namespace

StatusOr<std::string> BaseUrl(std::string_view server) {
  const bool has_scheme = server.find("://") != std::string_view::npos;
  while (server.ends_with('/')) server.remove_suffix(1);
  if (has_scheme) return std::string(server);
  if (const std::optional<std::string> suggestion = WithPort(server.substr(0, server.find('/')))) {
    return InvalidArgument("the port is missing in the server's address \"{}\"; write {}", server,
                           *suggestion);
  }
  return fmt::format("{}{}", kPlainHttp, server);
}

}  // namespace sluice::cli
