// SPDX-License-Identifier: Apache-2.0
#pragma once

// A request that its handler works on, whichever version of HTTP it came by.
//
// Threading: Answer from any thread; the rest on the thread of the loop.
// Ownership: shared by the client's side, which leaves when the connection ends, and the responder.
// Failure: a response with an invalid header is a bug of the handler; the client gets status 500.

#include <cstddef>
#include <memory>

#include "net/http.h"
#include "net/http_answers.h"
#include "net/http_context.h"

namespace sluice::net {

/// The memory of a request without its body.
[[nodiscard]] std::size_t HeadBytesOf(const HttpRequest& request);

class HttpExchange final : public HttpResponder::Target,
                           public HttpResponseReceiver,
                           public std::enable_shared_from_this<HttpExchange> {
 public:
  /// Passes the request to the handler. `client` hears of the response, never before this returns.
  static std::shared_ptr<HttpExchange> Begin(const HttpContext& context, HttpRequest request,
                                             HttpResponseReceiver* client);

  HttpExchange(std::shared_ptr<HttpAnswers> answers, std::size_t request_bytes,
               HttpResponseReceiver* client)
      : answers_(std::move(answers)), request_bytes_(request_bytes), client_(client) {}

  void Answer(HttpResponse response) override;
  /// The client is gone. Its request takes memory until the handler has responded.
  void Leave();
  [[nodiscard]] std::size_t request_bytes() const { return request_bytes_; }

 private:
  void OnResponse(HttpResponse response) override;

  const std::shared_ptr<HttpAnswers> answers_;
  const std::size_t request_bytes_;
  HttpResponseReceiver* client_;  // null once it left
};

}  // namespace sluice::net
