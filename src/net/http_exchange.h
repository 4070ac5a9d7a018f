// SPDX-License-Identifier: Apache-2.0
#pragma once

// A request that a handler is processing, in any version of HTTP.
//
// Threading: Respond from any thread; the rest on the loop's thread.
// Ownership: shared by the responder and the session, which abandons it if the connection closes.
// Failure: a response with an invalid header is a bug of the handler; the client gets status 500.

#include <cstddef>
#include <functional>
#include <memory>

#include "net/http.h"
#include "net/http_context.h"
#include "net/http_response_queue.h"

namespace sluice::net {

/// The memory of a request without its body.
[[nodiscard]] std::size_t HeadBytesOf(const HttpRequest& request);

class HttpExchange final : public HttpResponder::Target,
                           public HttpResponseReceiver,
                           public std::enable_shared_from_this<HttpExchange> {
 public:
  /// Passes the request to the handler. `client` gets the response, never before this returns.
  static std::shared_ptr<HttpExchange> Begin(const HttpContext& context, HttpRequest request,
                                             HttpResponseReceiver* client);

  HttpExchange(std::shared_ptr<HttpResponseQueue> responses, std::size_t request_bytes,
               HttpResponseReceiver* client)
      : responses_(std::move(responses)), request_bytes_(request_bytes), client_(client) {}

  void Respond(HttpResponse response) override;
  void WhenClientLeaves(std::function<void()> callback) override;
  /// The client sends nothing more. It has probably left, but may still read the response.
  void OnInputEnded();
  /// The client has disconnected. The request stays charged until the handler responds.
  void Abandon();
  [[nodiscard]] std::size_t request_bytes() const { return request_bytes_; }

 private:
  void OnResponse(HttpResponse response) override;

  const std::shared_ptr<HttpResponseQueue> responses_;
  const std::size_t request_bytes_;
  HttpResponseReceiver* client_;  // null once abandoned
  std::function<void()> on_client_left_;
};

}  // namespace sluice::net
