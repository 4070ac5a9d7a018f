// SPDX-License-Identifier: Apache-2.0
#pragma once

// A request over HTTP/2 that is no gRPC call, for the HTTP handler. Limits and deadlines are those
// of HTTP/1.1. While memory is short, the window of a larger body stays shut.
//
// Threading: the thread of the connection's loop.
// Ownership: of the HTTP/2 session.
// Failure: refused requests get the responses of HTTP/1.1. Clients that exceed a deadline have
// their stream reset.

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

  /// For a gRPC call with the header `headers`. If it comes from a web page that may not use the
  /// server, returns a stream that refuses it; otherwise null.
  static std::unique_ptr<Http2Stream> RefusePage(HttpContext* context, const PeerInfo* peer,
                                                 const HeaderBlock& headers);

 private:
  void OnHeaders(const HeaderBlock& headers) override;
  void OnData(std::string_view bytes) override;
  void OnEnd() override;
  void OnStop() override;
  void OnTime() override;
  void OnResponse(HttpResponse response) override;

  void ReadOn() override;
  void GiveUp() override;

  void SetTimer(Duration from_now);
  void EndReading();
  void Respond(HttpResponse response);

  HttpContext* const context_;
  const PeerInfo* const peer_;
  HttpRequest request_;
  std::optional<HttpResponse> refusal_;     // decided before the stream began
  std::shared_ptr<HttpExchange> exchange_;  // while the handler works
  std::size_t head_bytes_ = 0;              // of `request_`
  std::size_t shut_bytes_ = 0;              // for which the window is still to be opened
  bool has_waited_ = false;                 // for memory
  bool is_head_ = false;
  bool is_decided_ = false;  // the body is complete or of no use
};

}  // namespace sluice::net
