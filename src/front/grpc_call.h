// SPDX-License-Identifier: Apache-2.0
#pragma once

// Serves the methods of service objects as unary gRPC calls.
//
//   GrpcService publisher("google.pubsub.v1.Publisher", &methods);
//   publisher.Add("Publish", service, &PublisherService::Publish);
//
// The types of a method matter only where it is registered. A call handles its request and response
// as google::protobuf::Message, so all methods share one implementation.
//
// Threading: methods run on the threads of the server's loops and may finish their calls from any
// thread.
// Ownership: service objects outlive the server that serves their methods.
// Failure: requests that cannot be parsed are refused before the method sees them. Calls that begin
// after GrpcMethod::BeginDrain get UNAVAILABLE.

#include <google/protobuf/message.h>

#include <memory>
#include <string_view>

#include "absl/functional/any_invocable.h"
#include "front/call_gate.h"
#include "net/grpc_handler.h"

namespace sluice::front {

/// Parses `bytes` into `request`. Errors: INVALID_ARGUMENT for malformed input and for too many
/// fields (net/request_fields.h), which are counted before memory is allocated for them.
[[nodiscard]] Status ParseRequest(std::string_view bytes, google::protobuf::Message* request);

/// Registers the methods of one service of an API.
class GrpcService {
 public:
  /// `name`: the full name of the service in its definition, a constant.
  GrpcService(std::string_view name, net::GrpcMethods* methods) : name_(name), methods_(methods) {}

  /// Serves the method `name` by calling `run` on `object`.
  /// Requires: the definition has such a method with these types. Not checked here, since a start
  /// would have to build the descriptors of the API.
  template <typename Object, typename Request, typename Response>
  void Add(std::string_view name, Object* object, void (Object::*run)(Request&, Response&, Call&)) {
    using google::protobuf::Message;
    AddUnary(name, Request::default_instance(), Response::default_instance(),
             [object, run](Message& request, Message& response, Call& call) {
               (object->*run)(static_cast<Request&>(request), static_cast<Response&>(response),
                              call);
             });
  }

  /// Serves a method of any kind.
  void Add(std::string_view name, std::unique_ptr<net::GrpcMethod> method);

 private:
  using Run =
      absl::AnyInvocable<void(google::protobuf::Message&, google::protobuf::Message&, Call&) const>;

  void AddUnary(std::string_view name, const google::protobuf::Message& request,
                const google::protobuf::Message& response, Run run);

  const std::string_view name_;
  net::GrpcMethods* const methods_;
};

}  // namespace sluice::front
