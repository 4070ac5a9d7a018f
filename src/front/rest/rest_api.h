// SPDX-License-Identifier: Apache-2.0
#pragma once

// Serves the methods of service objects over REST. Routes are those of their google.api.http
// annotations; requests, responses and errors use protobuf's JSON mapping and Google's error body.
//
// A body must have Content-Type: application/json. Browsers send other types across origins without
// a CORS preflight. Which pages may send requests is checked before (net/web_access.h).
//
// Threading: Handle runs on the HTTP thread and only decodes the request. Services reply on any
// thread, which encodes short responses; `worker` encodes the others.
// Ownership: the services and `worker` outlive this object, which outlives its calls.
// Failure: errors are sent as JSON. A call that is dropped by fault injection gets status 503,
// since the HTTP layer cannot abort a response.

#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "env/executor.h"
#include "front/call_gate.h"
#include "front/rest/path_template.h"
#include "google/protobuf/descriptor.h"
#include "google/protobuf/message.h"
#include "net/http.h"
#include "net/http_options.h"

namespace sluice::front {

/// Sees each decoded call before its method does.
class RestInterceptor {
 public:
  /// Returns whether it serves the call instead of the method.
  virtual bool Intercept(const net::HttpRequest& http, google::protobuf::Message& request,
                         google::protobuf::Message& response, Call& call) = 0;

 protected:
  ~RestInterceptor() = default;
};

class RestApi final : public net::HttpHandler {
 public:
  using Message = google::protobuf::Message;

  /// `body_bytes_max`: the limit after decompression. The HTTP server limits the size before it.
  explicit RestApi(env::Executor* worker,
                   std::size_t body_bytes_max = net::HttpOptions().body_bytes_max)
      : worker_(worker), body_bytes_max_(body_bytes_max) {}
  RestApi(const RestApi&) = delete;
  RestApi& operator=(const RestApi&) = delete;

  /// Serves the method `name` of `descriptor`.
  /// Requires: the method exists and its annotation is supported.
  template <typename Service, typename Request, typename Response>
  void Add(const google::protobuf::ServiceDescriptor& descriptor, std::string_view name,
           Service* service, void (Service::*method)(Request&, Response&, Call&)) {
    AddRoutes(descriptor, name, MethodOf(service, method));
  }

  /// Serves a method without an annotation at `path`, such as `/v2/{name=projects/*}/locations`.
  template <typename Service, typename Request, typename Response>
  void AddGet(std::string path, Service* service,
              void (Service::*method)(Request&, Response&, Call&)) {
    methods_.push_back(MethodOf(service, method));
    AddRoute("GET", path, {});
  }

  /// The same for any HTTP method. `body`: as in an annotation.
  template <typename Service, typename Request, typename Response>
  void AddAt(std::string_view verb, std::string path, std::string_view body, Service* service,
             void (Service::*method)(Request&, Response&, Call&)) {
    methods_.push_back(MethodOf(service, method));
    AddRoute(verb, path, body);
  }

  /// Sets the request message from the HTTP request and the path variables.
  using Fill = std::function<Status(net::HttpRequest&, const std::vector<PathBinding>&, Message*)>;
  /// A route whose request body is not JSON. The response message is the field `wrap` of the
  /// response.
  template <typename Service, typename Request, typename Response>
  void AddRaw(std::string_view verb, std::string_view path, Fill fill, std::string wrap,
              Service* service, void (Service::*method)(Request&, Response&, Call&)) {
    methods_.push_back(MethodOf(service, method));
    Route& route = AddRoute(verb, path, {});
    route.fill = std::move(fill);
    route.wrap = std::move(wrap);
  }

  /// `interceptor` outlives this object.
  void SetInterceptor(RestInterceptor* interceptor) { interceptor_ = interceptor; }

  /// Whether `path` begins like the paths of an API that is served here.
  [[nodiscard]] bool Owns(std::string_view path) const;
  void Handle(net::HttpRequest request, net::HttpResponder responder) override;

 private:
  struct Method {
    const Message* request = nullptr;  // prototypes
    const Message* response = nullptr;
    std::function<void(Message&, Message&, Call&)> run;
  };
  struct Route {
    std::string verb;  // "GET"
    PathTemplate path;
    std::string body;  // "", "*" or the name of a field
    std::size_t method = 0;
    Fill fill;         // empty: the body is JSON
    std::string wrap;  // empty: the response message is the whole response
  };

  template <typename Service, typename Request, typename Response>
  static Method MethodOf(Service* service, void (Service::*method)(Request&, Response&, Call&)) {
    return {&Request::default_instance(), &Response::default_instance(),
            [service, method](Message& request, Message& response, Call& call) {
              (service->*method)(static_cast<Request&>(request), static_cast<Response&>(response),
                                 call);
            }};
  }

  void AddRoutes(const google::protobuf::ServiceDescriptor& descriptor, std::string_view name,
                 Method method);

  /// Adds a route to the last method. The reference is valid until the next call.
  Route& AddRoute(std::string_view verb, std::string_view path, std::string_view body);

  env::Executor* const worker_;
  const std::size_t body_bytes_max_;
  RestInterceptor* interceptor_ = nullptr;
  std::vector<Method> methods_;
  std::vector<Route> routes_;
  std::size_t first_without_verb_ = 0;  // in routes_
  std::vector<std::string> roots_;      // "/v2/"
};

}  // namespace sluice::front
