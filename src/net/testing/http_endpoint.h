// SPDX-License-Identifier: Apache-2.0
#pragma once

// An HTTP server on a loopback port that responds with arbitrary bytes. It reads one complete
// request at a time, and closes the connection after each response.
//
// Threading: `handler` runs on the server's thread; the rest from any thread.

#include <functional>
#include <string>
#include <string_view>
#include <thread>
#include <vector>

#include "net/testing/loopback.h"
#include "net/unique_fd.h"
#include "sluice/env/mutex.h"

namespace sluice::net::testing {

class HttpEndpoint {
 public:
  /// Gets the raw request and returns the raw response. If that is empty, the connection hangs.
  using Handler = std::function<std::string(const std::string& request)>;

  explicit HttpEndpoint(Handler handler);
  HttpEndpoint(const HttpEndpoint&) = delete;
  HttpEndpoint& operator=(const HttpEndpoint&) = delete;
  ~HttpEndpoint();

  [[nodiscard]] int port() const { return port_; }
  /// `http://127.0.0.1:PORT` and `path`.
  [[nodiscard]] std::string Url(std::string_view path) const;
  /// All requests so far.
  [[nodiscard]] std::vector<std::string> requests() const;

 private:
  void Serve();
  void ServeOne(UniqueFd connection);

  const Handler handler_;
  UniqueFd listening_;
  int port_ = 0;
  UniqueFd stop_;                 // an eventfd
  std::vector<UniqueFd> silent_;  // the thread's own
  mutable env::Mutex mutex_;
  std::vector<std::string> requests_ ABSL_GUARDED_BY(mutex_);
  std::thread thread_;
};

/// A response with Content-Length.
[[nodiscard]] std::string MakeHttpResponse(int status, std::string_view body);

}  // namespace sluice::net::testing
