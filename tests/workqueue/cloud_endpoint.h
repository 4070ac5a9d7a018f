// SPDX-License-Identifier: Apache-2.0
#pragma once

// A strict Cloud Storage on a loopback port. Each response has a connection of its own.
//
// Threading: any thread; requests are served one at a time.

#include <functional>
#include <string>
#include <utility>

#include "base/text.h"
#include "net/testing/http_endpoint.h"
#include "testing/strict_cloud.h"

namespace sluice::workqueue {

class CloudEndpoint {
 public:
  /// `before_each` runs before each request, and may add faults.
  explicit CloudEndpoint(const env::Clock* clock, std::function<void()> before_each = nullptr)
      : cloud_(clock),
        before_each_(std::move(before_each)),
        endpoint_([this](const std::string& request) { return RespondTo(request); }) {}

  [[nodiscard]] StrictCloud& cloud() { return cloud_; }
  [[nodiscard]] int port() const { return endpoint_.port(); }

 private:
  /// The value of a header of a request; empty without it.
  static std::string HeaderOf(const std::string& head, const std::string& name) {
    const std::size_t begin = head.find("\r\n" + name + ": ");
    if (begin == std::string::npos) return {};
    const std::size_t value = begin + name.size() + 4;
    return head.substr(value, head.find("\r\n", value) - value);
  }

  std::string RespondTo(const std::string& request) {
    if (before_each_) before_each_();
    const std::size_t method_end = request.find(' ');
    const std::size_t target_end = request.find(' ', method_end + 1);
    const std::size_t head_end = request.find("\r\n\r\n");
    const HttpTransport::Response response =
        cloud_.Respond({.method = request.substr(0, method_end),
                        .target = request.substr(method_end + 1, target_end - method_end - 1),
                        .content_type = HeaderOf(request.substr(0, head_end + 2), "Content-Type"),
                        .body = request.substr(head_end + 4)});
    const std::string length =
        response.status == 204 ? "" : fmt::format("Content-Length: {}\r\n", response.body.size());
    return fmt::format("HTTP/1.1 {} Status\r\nConnection: close\r\nDate: {}\r\n{}\r\n{}",
                       response.status, response.date, length, response.body);
  }

  StrictCloud cloud_;
  const std::function<void()> before_each_;
  net::testing::HttpEndpoint endpoint_;
};

}  // namespace sluice::workqueue
