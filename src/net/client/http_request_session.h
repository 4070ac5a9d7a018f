// SPDX-License-Identifier: Apache-2.0
#pragma once

// The client side of an HTTP/1.1 connection: one request and response at a time.
//
// Threading: the thread of the connection's loop.

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "net/client/http_client_response.h"
#include "net/client/http_response_reader.h"
#include "net/session.h"
#include "sluice/status.h"

namespace sluice::net {

class HttpRequestSession final : public Session {
 public:
  class Listener {
   public:
    /// The response is complete, and the connection can be reused. Any other end of an exchange
    /// closes the connection.
    virtual void OnResponse() = 0;

   protected:
    ~Listener() = default;
  };

  /// `request` is sent when the connection begins. `listener` outlives the session; without one,
  /// the connection ends after the first exchange.
  HttpRequestSession(std::string request, const HttpResponseReader::Limits& limits,
                     Listener* listener)
      : limits_(limits), listener_(listener), request_(std::move(request)) {
    reader_.emplace(limits_);
  }

  /// Requires: the response of the last request was taken.
  void Send(std::string request) {
    request_ = std::move(request);
    reader_.emplace(limits_);
    WantOutput();
  }
  /// Returns the response, or an error if it is incomplete. Call it once per request.
  [[nodiscard]] StatusOr<HttpClientResponse> TakeResponse();
  [[nodiscard]] bool HasResponse() const { return reader_ && reader_->is_done(); }
  /// The bytes that the connection has read or written so far, for all requests.
  [[nodiscard]] std::int64_t TransferredBytes() const;
  /// Closes the connection at the end of the loop's round.
  void Close() { CloseConnection(); }

  void Start() override { WantOutput(); }
  void Receive(std::string_view bytes) override;
  void Produce(Output* output) override;
  [[nodiscard]] bool HasOwnDeadlines() const override { return true; }
  void BeginDrain() override {}
  void Ping() override {}
  [[nodiscard]] bool IsFinished() const override { return false; }
  [[nodiscard]] std::size_t held_bytes() const override {
    return request_.capacity() + (reader_ ? reader_->held_bytes() : 0);
  }

 private:
  const HttpResponseReader::Limits limits_;
  Listener* const listener_;
  std::string request_;                       // empty once it is in the output
  std::optional<HttpResponseReader> reader_;  // none between exchanges
  const Output* output_ = nullptr;            // the connection's; null until the first request
  std::size_t received_bytes_ = 0;
  std::size_t produced_bytes_ = 0;
};

}  // namespace sluice::net
