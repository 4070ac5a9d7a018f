// SPDX-License-Identifier: Apache-2.0
#include "dispatch/route_cache.h"

#include <curl/curl.h>

#include <algorithm>
#include <cstdint>
#include <utility>

#include "base/text.h"
#include "base/url.h"

namespace sluice::dispatch {
namespace {

/// Empty if the URL lacks the part.
std::string UrlPart(CURLU* url, CURLUPart which, unsigned flags) {
  char* text = nullptr;
  std::string part(curl_url_get(url, which, &text, flags) == CURLUE_OK ? text : "");
  curl_free(text);
  return part;
}

}  // namespace

RouteCache::RouteCache(OutboundPolicy policy, ProxyTable proxies, std::size_t routes_max)
    : policy_(std::move(policy)), proxies_(std::move(proxies)), routes_(routes_max) {}

std::shared_ptr<Route> RouteCache::Find(std::string_view url) {
  const std::string_view origin = url.substr(0, url.size() - SplitUrl(url).rest.size());
  std::shared_ptr<Route>& route = routes_[origin];
  if (route == nullptr) route = std::make_shared<Route>(MakeRoute(std::string(origin)));
  return route;
}

Route RouteCache::MakeRoute(const std::string& origin) const {
  const std::unique_ptr<CURLU, void (*)(CURLU*)> url(curl_url(), &curl_url_cleanup);
  SLUICE_CHECK(url != nullptr, "cannot create a libcurl URL");
  const CURLUcode parsed = curl_url_set(url.get(), CURLUPART_URL, origin.c_str(), 0);
  if (parsed == CURLUE_BAD_PORT_NUMBER) {
    return {.failure = "the port is not a number from 1 to 65535"};
  }
  const bool is_url = parsed == CURLUE_OK;
  const std::string host = is_url ? UrlPart(url.get(), CURLUPART_HOST, 0) : "";
  // UrlForRequest has converted international names. libcurl must not convert one behind the
  // policy.
  const bool is_ascii = std::ranges::all_of(host, [](unsigned char c) { return c < 0x80; });
  if (host.empty() || !is_ascii) return {.failure = "the URL has no valid host and port"};

  const std::string port = UrlPart(url.get(), CURLUPART_PORT, CURLU_DEFAULT_PORT);
  Route route{Destination::Of(host, ParseNumber<std::uint16_t>(port).value_or(0)), host};
  route.is_https = UrlPart(url.get(), CURLUPART_SCHEME, 0) == "https";
  route.proxy = proxies_.For(route.destination, route.is_https);
  const bool is_name = !route.destination.address.has_value();
  // A name that is denied whatever its address is not sent to the name servers either.
  if (!is_name || !policy_.AllowsByAddress()) route.failure = policy_.Denial(route.destination);
  if (is_name && route.proxy != nullptr && !route.failure.has_value()) {
    route.lookup_expiry = std::chrono::steady_clock::time_point::min();
  }
  return route;
}

}  // namespace sluice::dispatch
