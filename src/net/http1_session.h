// SPDX-License-Identifier: Apache-2.0
#pragma once

// The server side of an HTTP/1.1 connection. Requests may be pipelined, but are served one at a
// time: the next starts when the previous response has been passed to the kernel. A client that
// never reads therefore costs one response, however many requests it sends.
//
// Under memory pressure, reading a large body pauses until the read gate allows it (read_gate.h).
// If the body deadline passes first, the client gets status 503.
//
// Threading: the thread of the connection's loop.
// Ownership: owned by the connection.
// Failure: malformed, ambiguous and oversized requests are rejected, and the connection closes if
// the end of the request is unknown. Clients that exceed a deadline are disconnected.

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "net/http1_parser.h"
#include "net/http_context.h"
#include "net/http_exchange.h"
#include "net/session.h"
#include "net/timer_heap.h"

namespace sluice::net {

class Http1Session final : public Session,
                           private Timer,
                           private HttpResponseReceiver,
                           private ReadGate::Reader {
 public:
  /// Both outlive the session.
  Http1Session(HttpContext* context, const PeerInfo* peer);
  ~Http1Session() override;

  void Start() override;
  void Receive(std::string_view bytes) override;
  bool ReceiveEof() override;
  [[nodiscard]] bool WantsInput() const override { return pipelined_.empty() && !is_read_paused_; }
  [[nodiscard]] bool HasOwnDeadlines() const override { return true; }
  void Produce(Output* output) override;
  void BeginDrain() override;
  void Cancel() override;
  void Ping() override {}
  [[nodiscard]] bool IsFinished() const override { return phase_ == Phase::kClosed; }
  [[nodiscard]] std::size_t held_bytes() const override;

  /// Whether it lingers in a drain, and has been idle after a response for less than `idle_max`.
  [[nodiscard]] bool ExpectsLastRequest(Duration idle_max) const;

 private:
  enum class Phase : std::uint8_t {
    kIdle,
    kHeader,  ///< Also from the start of the connection to its first request.
    kBody,
    kReady,  ///< The request is complete, and waits while the budget is exceeded.
    kWork,   ///< The handler has it.
    kResponse,
    kClosed,
  };

  void OnTimer() override;
  void OnResponse(HttpResponse response) override;
  void OnReadAllowed() override;
  void OnReadTimeout() override;

  [[nodiscard]] bool IsRequestOpen() const;
  /// Enters the phase and computes its deadline, which SetTimer applies.
  void Enter(Phase phase);
  [[nodiscard]] Duration DeadlineOf(Phase phase) const;
  void SetTimer();
  /// Reads until a request is complete or the input is consumed.
  void Read(std::string_view* bytes);
  void ReadPipelined();
  void HandleHeader(bool has_more);
  /// Returns false if it closed the connection because the body exceeds the discard limit.
  bool CheckBody();
  void HandleRequest();
  void UpdateReadGate();
  /// Waits while the budget is exceeded, which ends when the largest connections are closed.
  void BeginWork();
  void Respond(HttpResponse response);
  /// Responds and closes the connection, ignoring the rest of the request.
  void Refuse(HttpResponse response);
  void Write(Output* output);

  HttpContext* const context_;
  const PeerInfo* const peer_;
  Http1Parser parser_;
  Phase phase_ = Phase::kIdle;
  env::MonotonicTime deadline_ = env::MonotonicTime::max();  // of the phase
  env::MonotonicTime timer_at_ = env::MonotonicTime::max();
  std::optional<HttpResponse> refusal_;     // for a body that is read to its end and dropped
  std::shared_ptr<HttpExchange> exchange_;  // while the handler works
  std::optional<HttpResponse> response_;    // until it is written
  std::string pipelined_;                   // input after the current request
  std::size_t pipelined_offset_ = 0;        // the bytes before it are consumed
  bool is_read_paused_ = false;             // until there is memory for the body
  bool has_waited_for_memory_ = false;      // in this phase
  bool must_send_continue_ = false;
  bool is_head_ = false;
  bool is_draining_ = false;
  bool is_last_ = false;  // the connection closes after the response
};

}  // namespace sluice::net
