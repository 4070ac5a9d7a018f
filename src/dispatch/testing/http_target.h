// SPDX-License-Identifier: Apache-2.0
#pragma once

// A scripted HTTP/1.1 server for tests. It can also misbehave (malformed, endless or missing
// responses), and records all requests exactly as received. One thread a connection; listens on a
// free loopback port.
//
//   auto target = HttpTarget::Start();
//   target->Script({{.status = 503}, {.status = 200}});
//   ... send two requests to target->Url("/task") ...
//   EXPECT_EQ(target->requests()[1].Header("X-CloudTasks-TaskRetryCount"), "1");
//
// Threading: every method from any thread. A handler runs on the connection's
// thread, several at a time, and may block.
// Failure: errors at the start end the process; later, errors end the connection.

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "sluice/time.h"

namespace sluice::dispatch {

/// A request as received.
struct ReceivedRequest {
  std::string head;  // request line and headers, up to and with the empty line
  std::string method;
  std::string target;                                        // as in the request line
  std::vector<std::pair<std::string, std::string>> headers;  // in order, case kept
  std::string body;
  std::uint64_t connection = 0;  // 1 for the first connection, and so on

  /// The value of the first header with exactly this name, case included.
  [[nodiscard]] std::optional<std::string> Header(std::string_view name) const;
  /// How many headers have this name in any case.
  [[nodiscard]] std::size_t CountHeader(std::string_view name) const;
};

/// The default is an immediate 200 without a body, keep-alive.
struct ScriptedResponse {
  enum class Form : std::uint8_t {
    kComplete,
    kHang,           // no response; ends when the client disconnects or the target stops
    kClose,          // closes the connection without a response
    kGarbage,        // sends bytes that are not HTTP, then closes
    kSlowHead,       // one byte of the response every `pace`
    kEndlessHead,    // endless headers
    kEndlessBody,    // status and headers, then an endless body with `pace` between parts
    kTruncatedBody,  // closes after half of the announced body
  };
  int status = 200;
  std::vector<std::pair<std::string, std::string>> headers;
  std::string body;
  Form form = Form::kComplete;
  Duration delay;       // before the first byte; ends when the client disconnects
  Duration pace;        // for the slow forms
  bool closes = false;  // after a complete response
};

class HttpTarget {
 public:
  struct Options {
    /// Serve TLS with a new self-signed certificate for 127.0.0.1 and localhost.
    bool is_tls = false;
    /// Requests on one connection before it is closed; 0: no limit.
    std::size_t requests_per_connection_max = 0;
  };
  using Handler = std::function<ScriptedResponse(const ReceivedRequest&)>;

  static std::unique_ptr<HttpTarget> Start() { return Start(Options{}); }
  static std::unique_ptr<HttpTarget> Start(const Options& options);
  virtual ~HttpTarget() = default;  // as Stop

  [[nodiscard]] virtual std::uint16_t port() const = 0;
  /// `http://127.0.0.1:PORT` or `https://...` followed by `path`.
  [[nodiscard]] virtual std::string Url(std::string_view path) const = 0;
  /// The certificate in PEM form; empty without TLS.
  [[nodiscard]] virtual const std::string& certificate() const = 0;

  /// Responses to the next requests, in order of arrival; then the default response.
  virtual void Script(std::vector<ScriptedResponse> responses) = 0;
  virtual void SetDefault(ScriptedResponse response) = 0;
  /// Replaces script and default.
  virtual void SetHandler(Handler handler) = 0;

  /// All complete requests, in order of arrival.
  [[nodiscard]] virtual std::vector<ReceivedRequest> requests() const = 0;
  [[nodiscard]] virtual std::size_t request_count() const = 0;
  [[nodiscard]] virtual std::size_t connection_count() const = 0;
  /// Largest number of requests that were open at the same time.
  [[nodiscard]] virtual std::size_t concurrency_max() const = 0;
  /// Requests whose client disconnected before the response was complete.
  [[nodiscard]] virtual std::size_t cancelled_count() const = 0;
  /// Deletes recorded requests and counts; keeps connections and scripted responses.
  virtual void Clear() = 0;

  /// False after `at_most`.
  virtual bool WaitForRequests(std::size_t count, Duration at_most) = 0;
  virtual bool WaitForCancelled(std::size_t count, Duration at_most) = 0;

  /// Closes the port and every connection. Idempotent.
  virtual void Stop() = 0;
};

/// A loopback port on which nothing listens.
[[nodiscard]] std::uint16_t ClosedPort();

}  // namespace sluice::dispatch
