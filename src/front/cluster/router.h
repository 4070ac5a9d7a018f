// SPDX-License-Identifier: Apache-2.0
#pragma once

// Decides where the calls to a node of a cluster are served: by the owner until this node serves,
// and here from then on. While it has no lease, calls wait as they do on a standby. Once it
// hands over, it refuses the calls of other nodes as not begun, and forwards its own to its
// successor.
//
// A call passes the access control of both nodes, each time as its client; a node has no rights of
// its own. Only a node that serves takes calls from other nodes, so none passes a third one.
//
// Threading: any thread; only Leave and FinishCalls block.
// Ownership: the node outlives it, and it outlives the server that has its methods.

#include <atomic>
#include <cstdint>
#include <memory>
#include <string_view>
#include <utility>

#include "engine/cluster/cluster_node.h"
#include "front/cluster/http_tunnel.h"
#include "front/cluster/owner_link.h"
#include "front/cluster/roster.h"
#include "net/grpc_handler.h"

namespace sluice::front::cluster {

class Router final : private net::GrpcGuard {
 public:
  Router(LinkOptions options, const engine::ClusterNode* node,
         std::shared_ptr<net::LoopThread> loop)
      : node_(*node), link_(std::move(options), node, std::move(loop)) {}

  /// The methods for the server: those of `local` with its guard, and those for other nodes.
  /// `handle` gets the HTTP requests that these forward. Requires: called once.
  [[nodiscard]] net::GrpcMethods Wrap(net::GrpcMethods local, HandleRequest handle);

  /// Lets the owner serve an HTTP request; 503 if none does. With `ends_with_client`, it is
  /// cancelled there when the client leaves; then requires: called within HttpHandler::Handle.
  void Forward(net::HttpRequest request, net::HttpResponder responder,
               bool ends_with_client = false);

  /// Like Forward, but `fallback` gets the request if no owner responds or is likely to.
  void ForwardOr(net::HttpRequest request, net::HttpResponder responder, HandleRequest fallback);

  /// Makes Leave and FinishCalls wait for the response to a request.
  [[nodiscard]] net::HttpResponder Track(net::HttpResponder responder, bool is_pull) const;
  /// The owner takes no more calls, and waits briefly for those that it has begun.
  void Leave();
  /// The port accepts no more calls. Waits for the open ones, as long as they may wait for an
  /// owner.
  void FinishCalls();

  /// This node has taken over.
  void BeginServing();
  [[nodiscard]] bool is_serving() const { return is_serving_; }
  /// Whether it also has its lease, so that new calls go to its engine.
  [[nodiscard]] bool takes_calls() const { return is_serving_ && has_lease_ && !is_leaving_; }
  /// Whether a new call would go to another node, which is likely to serve it.
  [[nodiscard]] bool CanForward() const {
    return is_serving_ ? is_leaving_.load() : link_.CheckUsable().ok();
  }
  void SetLease(bool has_lease);

  [[nodiscard]] OwnerLink& link() { return link_; }
  [[nodiscard]] const Roster& roster() const { return roster_; }
  [[nodiscard]] std::uint64_t forwarded_count() const { return forwarded_; }

 private:
  class RoutedMethod;

  bool Admit(std::string_view path, net::GrpcCall* call) override;
  /// Records the original client of a forwarded call as the call's peer.
  Status AdmitFromNode(std::string_view path, net::GrpcCall* call) const;
  [[nodiscard]] std::shared_ptr<const void> TokenOfNewCall(bool is_pull) const;
  void Note(const wire::ReportRequest& report);

  const engine::ClusterNode& node_;
  net::GrpcMethods local_;
  Roster roster_;
  std::atomic<bool> is_serving_ = false;
  std::atomic<bool> has_lease_ = true;
  std::atomic<bool> is_leaving_ = false;
  // Each open call has a copy of one of these, except for those that wait for messages.
  const std::shared_ptr<const void> own_calls_ = std::make_shared<int>();
  const std::shared_ptr<const void> passed_calls_ = std::make_shared<int>();
  std::atomic<std::uint64_t> forwarded_ = 0;
  OwnerLink link_;
};

}  // namespace sluice::front::cluster
