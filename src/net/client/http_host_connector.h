// SPDX-License-Identifier: Apache-2.0
#pragma once

// Connects HTTP clients to hosts by name. Plain http URLs never use a proxy, since they refer to
// local servers such as metadata servers.
//
// Threading: the loop's thread; it may also be destroyed after the loop has stopped.
// Ownership: the loop outlives the connector. Destroying it cancels attempts without a callback.

#include <memory>

#include "absl/container/flat_hash_map.h"
#include "net/byte_stream.h"
#include "net/client/host_connector.h"
#include "net/client/http_client.h"
#include "net/event_loop.h"
#include "net/unique_fd.h"
#include "sluice/status.h"

namespace sluice::net {

class HttpHostConnector final : public HttpConnector {
 public:
  HttpHostConnector(EventLoop* loop, HostSettings settings, MakeSecureStream secure);
  ~HttpHostConnector() override;

  void Connect(const HttpUrl& url, env::MonotonicTime deadline, Done done) override;

 private:
  StatusOr<std::unique_ptr<ByteStream>> MakeStream(StatusOr<UniqueFd> socket, const HttpUrl& url);

  EventLoop* const loop_;
  const HostSettings settings_;
  const MakeSecureStream secure_;
  absl::flat_hash_map<HostConnector*, std::unique_ptr<HostConnector>> attempts_;
};

}  // namespace sluice::net
