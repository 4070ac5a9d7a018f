// SPDX-License-Identifier: Apache-2.0
#include "net/client/http_host_connector.h"

#include <utility>

namespace sluice::net {

HttpHostConnector::HttpHostConnector(EventLoop* loop, HostSettings settings,
                                     MakeSecureStream secure)
    : loop_(loop), settings_(std::move(settings)), secure_(std::move(secure)) {}

HttpHostConnector::~HttpHostConnector() = default;

void HttpHostConnector::Connect(const HttpUrl& url, env::MonotonicTime deadline, Done done) {
  HostSettings settings = settings_;
  if (!url.is_tls) settings.proxy = {};
  auto attempt = std::make_unique<HostConnector>(loop_, std::move(settings),
                                                 HostPort{url.host, url.port}, deadline);
  HostConnector* const key = attempt.get();
  attempts_.emplace(key, std::move(attempt));
  key->Start([this, key, url, done = std::move(done)](StatusOr<UniqueFd> socket) mutable {
    const auto finished = attempts_.extract(key);  // destroyed last, since it is the caller
    done(MakeStream(std::move(socket), url));
  });
}

StatusOr<std::unique_ptr<ByteStream>> HttpHostConnector::MakeStream(StatusOr<UniqueFd> socket,
                                                                    const HttpUrl& url) {
  if (!socket.ok()) return socket.status();
  if (url.is_tls) return secure_(*std::move(socket), url.host);
  return std::make_unique<SocketStream>(*std::move(socket));
}

}  // namespace sluice::net
