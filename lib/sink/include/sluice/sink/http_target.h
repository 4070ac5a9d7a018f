// SPDX-License-Identifier: Apache-2.0
#pragma once

// Builds the serializer that turns records into HTTP tasks.
//
//   auto schema = HttpTarget::To("https://worker.example/orders").WithBody(body)
//                     .WithMethod(cloudtasks::HttpMethod::PUT);
//
// `WithBody` fixes the record type and returns the serializer, which is called a schema here. A
// schema is immutable: each `With...` function returns a modified copy.
//
// The first invalid setting is kept in `status()`, and opening a writer then fails with that error.
// The results of your functions are checked for each record. An invalid result makes that record
// fail, like any error of a serializer (see serializer.h). Headers are sent unchanged, and no
// header names are reserved.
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

/// The part of an HTTP request that is the same for every record.
class HttpTarget {
 public:
  template <typename T>
  class Schema;

  /// Starts a target for `url`, which must begin with http:// or https://, in lower case.
  [[nodiscard]] static HttpTarget To(std::string_view url);

  template <typename T>
  [[nodiscard]] Schema<T> WithBody(std::shared_ptr<ByteSerializer<T>> body) const {
    return Schema<T>(*this, std::move(body));
  }
  /// Takes a function such as `[](const Order& order) { return order.Json(); }`, whose parameter
  /// must not be `auto`. It can fail the record with an exception, or with a StatusOr<std::string>.
  template <typename Function, typename T = RecordOfFunction<Function>>
  [[nodiscard]] Schema<T> WithBody(Function body) const {
    return Schema<T>(*this, std::make_shared<FunctionSerializer<T, Function>>(std::move(body)));
  }
  /// This overload deduces the record type from a class that derives from ByteSerializer.
  template <typename Body>
  [[nodiscard]] auto WithBody(std::shared_ptr<Body> body) const
      -> Schema<typename decltype(RecordOf(static_cast<Body*>(nullptr)))::type> {
    using T = typename decltype(RecordOf(static_cast<Body*>(nullptr)))::type;
    return Schema<T>(*this, std::move(body));
  }

  [[nodiscard]] const Status& status() const { return status_; }
  [[nodiscard]] const cloudtasks::HttpRequest& request() const { return request_; }

  void SetMethod(cloudtasks::HttpMethod method);
  void SetOidcToken(std::string_view email, std::optional<std::string> audience);
  void SetOAuthToken(std::string_view email, std::optional<std::string> scope);
  void Refuse(Status status);

  /// Returns whether the method takes a body, which only POST, PUT and PATCH do.
  [[nodiscard]] bool has_body() const;
  [[nodiscard]] static Status CheckUrl(std::string_view url);
  /// Checks the URL against the service's rules: it needs a host, must be UTF-8 without control
  /// characters, and must not be too long. Opening a writer runs this check if all records share
  /// the URL.
  [[nodiscard]] Status CheckFixedUrl() const;
  /// Returns FAILED_PRECONDITION if a token is set for an http:// URL. Google's service sends
  /// tokens only to https:// URLs.
  [[nodiscard]] Status CheckTokenScheme() const;

 private:
  Status status_;
  cloudtasks::HttpRequest request_;
};

/// The serializer for records of type `T`. Pass it to CloudTasksSink::Builder::serializer.
template <typename T>
class HttpTarget::Schema final : public TaskSerializer<T> {
 public:
  using UrlFunction = std::function<StatusOr<std::string>(const T&)>;
  using HeadersFunction = std::function<StatusOr<Headers>(const T&)>;

  Schema(HttpTarget target, std::shared_ptr<ByteSerializer<T>> body)
      : target_(std::move(target)), body_(std::move(body)) {
    if (body_ == nullptr) target_.Refuse(InvalidArgument("the body serializer must not be null"));
  }

  /// Sets the HTTP method, which is POST by default. HTTP_METHOD_UNSPECIFIED is invalid.
  [[nodiscard]] Schema WithMethod(cloudtasks::HttpMethod method) const {
    return Changed([&](Schema& schema) { schema.target_.SetMethod(method); });
  }
  /// Computes the URL from each record instead of using the fixed URL.
  [[nodiscard]] Schema WithUrl(UrlFunction url) const {
    return Changed([&](Schema& schema) {
      if (!url) schema.target_.Refuse(InvalidArgument("the URL function must not be empty"));
      schema.url_ = std::move(url);
    });
  }
  [[nodiscard]] Schema WithHeaders(HeadersFunction headers) const {
    return Changed([&](Schema& schema) {
      if (!headers) schema.target_.Refuse(InvalidArgument("the header function must not be empty"));
      schema.headers_ = std::move(headers);
    });
  }
  /// Makes the service send an OIDC token of the service account `email` with each task. The
  /// audience defaults to the target URL. You cannot combine this with an OAuth token.
  [[nodiscard]] Schema WithOidcToken(std::string_view email,
                                     std::optional<std::string> audience = std::nullopt) const {
    return Changed([&](Schema& schema) { schema.target_.SetOidcToken(email, audience); });
  }
  /// Makes the service send an OAuth token of the service account `email` with each task. Use this
  /// only for targets under googleapis.com. You cannot combine this with an OIDC token.
  [[nodiscard]] Schema WithOAuthToken(std::string_view email,
                                      std::optional<std::string> scope = std::nullopt) const {
    return Changed([&](Schema& schema) { schema.target_.SetOAuthToken(email, scope); });
  }

  /// Returns the error for the first invalid setting, or OK if there is none.
  [[nodiscard]] const Status& status() const { return target_.status(); }

  [[nodiscard]] Status Open(const HandlerContext& context) override {
    SLUICE_RETURN_IF_ERROR(status());
    if (!url_) SLUICE_RETURN_IF_ERROR(target_.CheckFixedUrl());
    return body_->Open(context);
  }

  [[nodiscard]] Status CheckForGoogle() const override {
    return url_ ? Status() : target_.CheckTokenScheme();
  }

  [[nodiscard]] StatusOr<bool> Serialize(const T& record, cloudtasks::Task& task) override {
    cloudtasks::HttpRequest& request = *task.mutable_http_request();
    request = target_.request();
    if (url_) {
      SLUICE_ASSIGN_OR_RETURN(std::string url, url_(record));
      SLUICE_RETURN_IF_ERROR(CheckUrl(url));
      request.set_url(std::move(url));
    }
    if (headers_) {
      SLUICE_ASSIGN_OR_RETURN(const Headers headers, headers_(record));
      for (const auto& [name, value] : headers) (*request.mutable_headers())[name] = value;
    }
    if (target_.has_body()) {
      SLUICE_ASSIGN_OR_RETURN(*request.mutable_body(), BodyOf(*body_, record));
    }
    return true;
  }

 private:
  template <typename Change>
  Schema Changed(Change change) const {
    Schema copy = *this;
    change(copy);
    return copy;
  }

  HttpTarget target_;
  std::shared_ptr<ByteSerializer<T>> body_;
  UrlFunction url_;
  HeadersFunction headers_;
};

}  // namespace sluice::sink
