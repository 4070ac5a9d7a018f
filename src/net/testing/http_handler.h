// SPDX-License-Identifier: Apache-2.0
#pragma once

// A handler of HTTP requests for tests: responds with a function, or holds requests until the test
// responds.
//
// Threading: set_function before the first request; the rest from any thread.

#include <deque>
#include <functional>
#include <optional>
#include <string>
#include <utility>

#include "net/http.h"
#include "net/testing/socket_client.h"
#include "sluice/env/mutex.h"

namespace sluice::net::testing {

inline HttpResponse Text(std::string body) {
  HttpResponse response;
  response.content_type = "text/plain";
  response.body = std::move(body);
  return response;
}

class TestHandler final : public HttpHandler {
 public:
  using Function = std::function<void(HttpRequest, HttpResponder)>;

  struct Held {
    HttpRequest request;
    HttpResponder responder;
  };

  void set_function(Function function) { function_ = std::move(function); }
  /// Responds with the size and the first ten bytes of the body.
  void EchoBodies() {
    set_function([](const HttpRequest& request, HttpResponder responder) {
      responder.Send(Text(std::to_string(request.body.size()) + " " + request.body.substr(0, 10)));
    });
  }

  void Handle(HttpRequest request, HttpResponder responder) override {
    if (function_) return function_(std::move(request), std::move(responder));
    const env::MutexLock lock(mutex_);
    held_.push_back({std::move(request), std::move(responder)});
    arrived_.NotifyAll();
  }

  /// Waits for the next held request.
  std::optional<Held> Next() {
    const env::MutexLock lock(mutex_);
    const auto has_request = [this]()
                                 ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_) { return !held_.empty(); };
    if (!arrived_.WaitFor(mutex_, absl::FromChrono(kTestTimeout), has_request)) return std::nullopt;
    std::optional<Held> first(std::move(held_.front()));
    held_.pop_front();
    return first;
  }

 private:
  Function function_;
  env::Mutex mutex_;
  env::CondVar arrived_;
  std::deque<Held> held_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace sluice::net::testing
