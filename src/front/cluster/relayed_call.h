// SPDX-License-Identifier: Apache-2.0
#pragma once

// A unary call to another node on behalf of a client. If it has provably not begun there, it waits
// for the next route and is retried. A call that may have begun never is.
//
// Threading: any thread. Callbacks must not block. Ownership: it keeps itself until it has ended.

#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "front/cluster/route.h"
#include "sluice/env/mutex.h"

namespace sluice::front::cluster {

class RelayedCall final : public std::enable_shared_from_this<RelayedCall> {
 public:
  struct Request {
    std::string path;  // empty: the tunnel of the other node
    net::PeerInfo client;
    Duration timeout;
    std::vector<net::HttpHeader> metadata;
    net::Payload message;
  };
  /// `peer` is Counterpart::name, or empty if the call has found no route.
  using Done = absl::AnyInvocable<void(const net::GrpcStatus& status, std::string_view response,
                                       std::string_view peer)>;

  /// `done` may run before it returns.
  static std::shared_ptr<RelayedCall> Start(FindRoute find, Request request, Done done);
  RelayedCall(FindRoute find, Request request, Done done)
      : find_(std::move(find)), request_(std::move(request)), done_(std::move(done)) {}

  void Cancel();

 private:
  void AwaitRoute();
  void Send(Route& route);

  const FindRoute find_;
  const Request request_;
  Done done_;
  RouteWait wait_;
  env::Mutex mutex_;
  std::weak_ptr<net::GrpcClientCall> call_ ABSL_GUARDED_BY(mutex_);
  bool is_cancelled_ ABSL_GUARDED_BY(mutex_) = false;
};

}  // namespace sluice::front::cluster
