// SPDX-License-Identifier: Apache-2.0
#pragma once

// The server side of an HTTP/2 connection. A factory creates the stream for each request.
//
// Threading: the thread of the connection's loop.
// Ownership: owns its streams.
// Failure: a protocol error is reported to the peer and finishes the session.

#include <memory>

#include "net/http2_endpoint.h"
#include "net/http2_options.h"
#include "net/http2_stream.h"
#include "net/memory_budget.h"

namespace sluice::net {

class Http2Session final : public Http2Endpoint {
 public:
  class Factory {
   public:
    /// Creates the stream for a request. OnHeaders follows with the same headers.
    virtual std::unique_ptr<Http2Stream> MakeStream(const HeaderBlock& headers) = 0;

   protected:
    ~Factory() = default;
  };

  /// New streams are refused while `budget` is tight and the connection holds more than its share.
  Http2Session(const Http2Options& options, const MemoryBudget* budget, Factory* factory);

  /// Sends GOAWAY twice, so that no call in flight is lost: first without a last stream id, and
  /// with one after the peer has acknowledged a ping. A second call does not wait for that ack.
  void BeginDrain() override;
  /// Whether the peer may not have read the first GOAWAY yet, and may therefore still start calls.
  [[nodiscard]] bool IsAwaitingDrainAck() const {
    return is_draining_ && !has_sent_final_goaway_ && !IsFinished();
  }
  void Cancel() override;
  [[nodiscard]] bool IsFinished() const override;
  [[nodiscard]] bool IsEstablished() const override { return is_established_; }

 private:
  struct Callbacks;  // for libnghttp2

  [[nodiscard]] bool IsMemoryTight() const override { return budget_->IsTightFor(held_bytes()); }
  void OnPing(const nghttp2_ping& ping);
  /// Announces the last stream that will be served; later ones are ignored.
  void SendFinalGoaway();

  const MemoryBudget* const budget_;
  Factory* const factory_;
  bool is_established_ = false;  // the peer has sent its settings and acknowledged ours
  bool is_refusing_ = false;     // the request that is being read
  bool is_draining_ = false;
  bool has_sent_final_goaway_ = false;
};

}  // namespace sluice::net
