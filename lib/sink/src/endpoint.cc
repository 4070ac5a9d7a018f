// SPDX-License-Identifier: Apache-2.0
#include "sluice/sink/endpoint.h"

#include <utility>

#include "base/server_address.h"

namespace sluice::sink {

StatusOr<Endpoint> Endpoint::Parse(std::string_view setting, std::string_view text) {
  SLUICE_ASSIGN_OR_RETURN(ServerAddress server, ServerAddress::Parse(setting, text));
  Endpoint endpoint;
  endpoint.host_ = std::move(server.host);
  endpoint.port_ = server.port;
  endpoint.text_ = text;
  return endpoint;
}

bool Endpoint::is_http() const { return SchemeOf(text_) == UrlScheme::kHttp; }
bool Endpoint::is_https() const { return SchemeOf(text_) == UrlScheme::kHttps; }

}  // namespace sluice::sink
