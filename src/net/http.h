// SPDX-License-Identifier: Apache-2.0
#pragma once

// The interface for handlers of HTTP requests, independent of the version of HTTP: a handler gets a
// complete request and sends a complete response, at any time and from any thread.
//
// Threading: a request belongs to its handler; a responder may be used on any thread.
// Ownership: all types are values; a responder may outlive the server.
// Failure: the response to a client that has disconnected is discarded.

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace sluice::net {

struct HttpHeader {
  std::string name;
  std::string value;
};

/// The client of a connection.
struct PeerInfo {
  std::string address;  ///< `127.0.0.1:40000`
  bool is_tls = false;
  bool is_loopback_listener = false;  ///< Accepted on a loopback address.
  std::string certificate_name;       ///< See CertificateName; empty without a client certificate.
};

struct HttpRequest {
  std::string method;
  std::string path;   ///< As sent (percent-encoded), up to the '?'.
  std::string query;  ///< As sent, after the '?'; empty without one.
  /// From a request line with an absolute URL, such as `sluice.example:80`; otherwise empty.
  std::string authority;
  std::vector<HttpHeader> headers;
  std::string body;
  std::string peer;  ///< `127.0.0.1:40000`
  bool is_tls = false;
  bool is_loopback_listener = false;  ///< Received on a loopback address.
  std::string certificate_name;       ///< As in PeerInfo.
  /// The client's identity, for handlers that delegate the request.
  std::shared_ptr<const void> caller;

  /// The first header of that name, case-insensitive, or nullptr.
  [[nodiscard]] const std::string* FindHeader(std::string_view name) const;
};

struct HttpResponse {
  int status = 200;
  std::string content_type = "application/json; charset=utf-8";
  /// Headers in addition to Content-Type, Content-Length, Date and Connection.
  std::vector<HttpHeader> headers;
  std::string body;
};

/// Sends the response to one request.
class HttpResponder {
 public:
  /// Implemented by the server.
  class Target {
   public:
    virtual ~Target() = default;
    virtual void Respond(HttpResponse response) = 0;
    // NOLINTNEXTLINE(performance-unnecessary-value-param): overrides keep it
    virtual void WhenClientLeaves(std::function<void()> /*callback*/) {}
  };

  explicit HttpResponder(std::shared_ptr<Target> target);
  HttpResponder(HttpResponder&&) noexcept = default;
  HttpResponder& operator=(HttpResponder&&) = delete;
  HttpResponder(const HttpResponder&) = delete;
  HttpResponder& operator=(const HttpResponder&) = delete;
  /// Sends status 500 if Send was never called, so that the client does not wait forever.
  ~HttpResponder();

  /// Does not block. From any thread.
  /// Requires: not called before on this responder.
  void Send(HttpResponse response);

  /// For requests that wait. Calls `callback` at most once, on the thread of the connection, when
  /// the client cancels the request or closes its side of the connection. It may call Send, which
  /// is still required. Requires: called within HttpHandler::Handle, before Send.
  void WhenClientLeaves(std::function<void()> callback);

 private:
  std::shared_ptr<Target> target_;  // shared with the server, which may be destroyed first
};

class HttpHandler {
 public:
  virtual ~HttpHandler() = default;
  /// Called on the thread of the connection, which serves others as well. Must not block. With more
  /// than one thread, calls are concurrent.
  virtual void Handle(HttpRequest request, HttpResponder responder) = 0;
  /// Called for each gRPC call with an Origin header, which only browsers send. A response rejects
  /// the call. `header` has no body. Threading as for Handle.
  [[nodiscard]] virtual std::optional<HttpResponse> CheckOrigin(const HttpRequest& /*header*/) {
    return std::nullopt;
  }
};

/// A response with an error body in Google's format, for errors of the HTTP layer.
[[nodiscard]] HttpResponse ErrorResponse(int status, std::string_view text);

}  // namespace sluice::net
