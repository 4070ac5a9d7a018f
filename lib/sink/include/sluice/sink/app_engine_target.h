// SPDX-License-Identifier: Apache-2.0
#pragma once

// Builds the serializer that turns records into App Engine tasks.
//
//   auto schema = AppEngineTarget::To("/tasks/orders")
//                     .WithMethod(cloudtasks::HttpMethod::PUT)
//                     .WithBody(body)
//                     .WithRouting([](const Order& order) { return RouteOf(order); })
//                     .Build();
//
// `AppEngineTarget` has the settings that are the same for every record. `WithBody` fixes the
// record type and returns a `Builder`, which adds the settings that depend on the record. All
// `With...` functions except `WithBody` modify their object in place. `Build` copies the settings,
// so later changes do not affect its result.
//
// A routing says which App Engine service, version and instance get a task. `WithRouting` takes
// either a fixed routing or a function of the record, and the last call wins. If all three are
// empty, the task has no routing.
//
// `Build` returns an error for the first invalid setting. The results of your functions are checked
// for each record. An invalid result makes that record fail, like any error of a serializer (see
// serializer.h).
//
// Threading: these are plain values. Copies share the functions that you pass in, which run on the
// thread that calls the sink's writer.

#include <google/cloud/tasks/v2/target.pb.h>
#include <google/cloud/tasks/v2/task.pb.h>

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "sluice/sink/serializer.h"
#include "sluice/status.h"

namespace sluice::sink {

/// The part of an App Engine request that is the same for every record.
class AppEngineTarget {
 public:
  template <typename T>
  class Builder;
  template <typename T>
  class Schema;

  /// Starts a target for `relative_uri`, which is a path with an optional query. An empty URI means
  /// the root of the application.
  [[nodiscard]] static AppEngineTarget To(std::string_view relative_uri);

  /// Sets the HTTP method, which is POST by default. HTTP_METHOD_UNSPECIFIED is invalid.
  AppEngineTarget& WithMethod(cloudtasks::HttpMethod method);
  /// Sets the App Engine service, version and instance that receive the tasks. Leave the `host`
  /// field empty, because only Cloud Tasks may set it.
  AppEngineTarget& WithRouting(const cloudtasks::AppEngineRouting& routing);

  template <typename T>
  [[nodiscard]] Builder<T> WithBody(std::shared_ptr<ByteSerializer<T>> body) const {
    return Builder<T>(*this, std::move(body));
  }
  /// Takes a function such as `[](const Order& order) { return order.Json(); }`, whose parameter
  /// must not be `auto`. It can fail the record with an exception, or with a StatusOr<std::string>.
  template <typename Function, typename T = RecordOfFunction<Function>>
  [[nodiscard]] Builder<T> WithBody(Function body) const {
    return Builder<T>(*this, std::make_shared<FunctionSerializer<T, Function>>(std::move(body)));
  }
  /// This overload deduces the record type from a class that derives from ByteSerializer.
  template <typename Body>
  [[nodiscard]] auto WithBody(std::shared_ptr<Body> body) const
      -> Builder<typename decltype(RecordOf(static_cast<Body*>(nullptr)))::type> {
    using T = typename decltype(RecordOf(static_cast<Body*>(nullptr)))::type;
    return Builder<T>(*this, std::move(body));
  }

  [[nodiscard]] const Status& status() const { return status_; }
  [[nodiscard]] const cloudtasks::AppEngineHttpRequest& request() const { return request_; }

 private:
  template <typename T>
  friend class Builder;
  template <typename T>
  friend class Schema;

  void Refuse(Status status);
  /// Returns whether the method takes a body, which only POST and PUT do.
  [[nodiscard]] bool has_body() const;
  // These functions store the URI, the headers or the routing of one record in its `request`.
  static Status SetUri(std::string uri, cloudtasks::AppEngineHttpRequest& request);
  static Status SetHeaders(const Headers& headers, cloudtasks::AppEngineHttpRequest& request);
  static Status SetRouting(const std::optional<cloudtasks::AppEngineRouting>& routing,
                           cloudtasks::AppEngineHttpRequest& request);

  Status status_;
  cloudtasks::AppEngineHttpRequest request_;
};

/// The serializer that `Build` returns.
template <typename T>
class AppEngineTarget::Schema final : public TaskSerializer<T> {
 public:
  [[nodiscard]] Status Open(const HandlerContext& context) override { return body_->Open(context); }

  [[nodiscard]] StatusOr<bool> Serialize(const T& record, cloudtasks::Task& task) override {
    cloudtasks::AppEngineHttpRequest& request = *task.mutable_app_engine_http_request();
    request = target_.request();
    if (uri_) {
      SLUICE_ASSIGN_OR_RETURN(std::string uri, uri_(record));
      SLUICE_RETURN_IF_ERROR(SetUri(std::move(uri), request));
    }
    if (headers_) {
      SLUICE_ASSIGN_OR_RETURN(const Headers headers, headers_(record));
      SLUICE_RETURN_IF_ERROR(SetHeaders(headers, request));
    }
    if (routing_) {
      SLUICE_ASSIGN_OR_RETURN(const std::optional<cloudtasks::AppEngineRouting> routing,
                              routing_(record));
      SLUICE_RETURN_IF_ERROR(SetRouting(routing, request));
    }
    if (target_.has_body()) {
      SLUICE_ASSIGN_OR_RETURN(*request.mutable_body(), BodyOf(*body_, record));
    }
    return true;
  }

 private:
  friend class Builder<T>;
  using UriFunction = std::function<StatusOr<std::string>(const T&)>;
  using HeadersFunction = std::function<StatusOr<Headers>(const T&)>;
  using RoutingFunction =
      std::function<StatusOr<std::optional<cloudtasks::AppEngineRouting>>(const T&)>;

  Schema(AppEngineTarget target, std::shared_ptr<ByteSerializer<T>> body)
      : target_(std::move(target)), body_(std::move(body)) {}

  AppEngineTarget target_;
  std::shared_ptr<ByteSerializer<T>> body_;
  UriFunction uri_;
  HeadersFunction headers_;
  RoutingFunction routing_;
};

/// The settings that may depend on the record, which is a `T`.
template <typename T>
class AppEngineTarget::Builder {
 public:
  using UriFunction = typename Schema<T>::UriFunction;
  using HeadersFunction = typename Schema<T>::HeadersFunction;
  /// A function that returns the routing of a record. If it returns nullopt, or a routing that
  /// names no service, version or instance, the task has no routing.
  using RoutingFunction = typename Schema<T>::RoutingFunction;

  Builder& WithMethod(cloudtasks::HttpMethod method) {
    schema_.target_.WithMethod(method);
    return *this;
  }
  Builder& WithRouting(const cloudtasks::AppEngineRouting& routing) {
    schema_.target_.WithRouting(routing);
    schema_.routing_ = nullptr;
    return *this;
  }
  Builder& WithRouting(RoutingFunction routing) {
    Require(routing != nullptr, "routing");
    schema_.target_.request_.clear_app_engine_routing();
    schema_.routing_ = std::move(routing);
    return *this;
  }
  /// Computes the URI from each record instead of using the fixed URI.
  Builder& WithRelativeUri(UriFunction uri) {
    Require(uri != nullptr, "relative URI");
    schema_.uri_ = std::move(uri);
    return *this;
  }
  /// Computes the headers from each record. A record fails if it gets a header that App Engine sets
  /// itself: Host, Content-Length, X-Google-* or X-AppEngine-*.
  Builder& WithHeaders(HeadersFunction headers) {
    Require(headers != nullptr, "header");
    schema_.headers_ = std::move(headers);
    return *this;
  }

  [[nodiscard]] StatusOr<std::shared_ptr<TaskSerializer<T>>> Build() const {
    SLUICE_RETURN_IF_ERROR(schema_.target_.status());
    return std::shared_ptr<TaskSerializer<T>>(new Schema<T>(schema_));
  }

 private:
  friend class AppEngineTarget;
  Builder(AppEngineTarget target, std::shared_ptr<ByteSerializer<T>> body)
      : schema_(std::move(target), std::move(body)) {
    if (schema_.body_ == nullptr) {
      schema_.target_.Refuse(InvalidArgument("the body serializer must not be null"));
    }
  }
  void Require(bool is_set, std::string_view what) {
    if (!is_set) schema_.target_.Refuse(InvalidArgument("the {} function must not be empty", what));
  }

  Schema<T> schema_;
};

}  // namespace sluice::sink
