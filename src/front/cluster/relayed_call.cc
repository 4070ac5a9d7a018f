// SPDX-License-Identifier: Apache-2.0
#include "front/cluster/relayed_call.h"

#include "front/errors_grpc.h"

namespace sluice::front::cluster {

std::shared_ptr<RelayedCall> RelayedCall::Start(FindRoute find, Request request, Done done) {
  auto call = std::make_shared<RelayedCall>(std::move(find), std::move(request), std::move(done));
  if (call->request_.timeout != absl::InfiniteDuration())
    call->wait_.deadline = env::After(call->wait_.since, call->request_.timeout);
  call->AwaitRoute();
  return call;
}

void RelayedCall::Cancel() {
  const env::MutexLock lock(mutex_);
  is_cancelled_ = true;
  if (const std::shared_ptr<net::GrpcClientCall> call = call_.lock()) call->Cancel();
}

void RelayedCall::AwaitRoute() {
  find_(wait_, [self = shared_from_this()](const RouteOr& route) {
    if (route.ok()) {
      self->Send(**route);
    } else {
      self->done_(ToGrpcStatus(route.status()), {}, {});
    }
  });
}

void RelayedCall::Send(Route& route) {
  // The channel ends its calls before the rest of the route is destroyed.
  const Counterpart& peer = route.counterpart;
  const std::string_view path = request_.path.empty() ? peer.tunnel_path : request_.path;
  const env::MutexLock lock(mutex_);
  const std::shared_ptr<net::GrpcClientCall> call = route.channel.Call(
      route.Request(path, request_.client, wait_.TimeLeft(), request_.metadata), request_.message,
      [self = shared_from_this(), &peer](const net::GrpcStatus& status, std::string_view response) {
        if (status.code == absl::StatusCode::kUnavailable) peer.on_unavailable();
        if (!status.is_unsent) return self->done_(status, response, peer.name);
        self->wait_.failure = Unavailable("{} is unreachable: {}", peer.name, status.message);
        self->AwaitRoute();
      });
  call_ = call;
  if (is_cancelled_) call->Cancel();
}

}  // namespace sluice::front::cluster
