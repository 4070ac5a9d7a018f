// SPDX-License-Identifier: Apache-2.0
#pragma once

// An HTTP/2 request that is not a gRPC call, for the HTTP handler. Limits and deadlines are as for
// HTTP/1.1. Under memory pressure, window updates for a large body are withheld.
//
// Threading: the thread of the connection's loop.
// Ownership: owned by the HTTP/2 session.
// Failure: rejected requests get the same responses as in HTTP/1.1. A missed deadline resets the
// stream.

#include <cstddef>
#include <memory>
#include <optional>
#include <string_view>

#include "net/http2_stream.h"
#include "net/http_context.h"
#include "net/http_exchange.h"
#include "net/timer_heap.h"

namespace sluice::net {

class Http2Request final : public Http2Stream,
                           private Timer,
                           private HttpResponseReceiver,
                           private ReadGate::Reader {
 public:
  /// Both outlive the request.
  Http2Request(HttpContext* context, const PeerInfo* peer) : context_(context), peer_(peer) {}
  ~Http2Request() override;

  /// Returns a stream that rejects the gRPC call with these headers if it comes from a web page
  /// whose origin is not allowed; otherwise null.
  static std::unique_ptr<Http2Stream> CheckOrigin(HttpContext* context, const PeerInfo* peer,
                                                  const HeaderBlock& headers);

 private:
  void OnHeaders(const HeaderBlock& headers) override;
  void OnData(std::string_view bytes) override;
  void OnEnd() override;
  void OnStop() override;
  void OnTimer() override;
  void OnResponse(HttpResponse response) override;

  void OnReadAllowed() override;
  void OnReadTimeout() override;

  void SetTimer(Duration from_now);
  void EndReading();
  void Respond(HttpResponse response);

  HttpContext* const context_;
  const PeerInfo* const peer_;
  HttpRequest request_;
  std::optional<HttpResponse> refusal_;     // decided before the stream began
  std::shared_ptr<HttpExchange> exchange_;  // while the handler works
  std::size_t head_bytes_ = 0;              // of `request_`
  std::size_t withheld_window_bytes_ = 0;
  bool has_waited_ = false;  // for memory
  bool is_head_ = false;
  bool is_read_finished_ = false;  // the body is complete or no longer needed
};

}  // namespace sluice::net
