// SPDX-License-Identifier: Apache-2.0
#pragma once

// The server's side of an HTTP/2 connection. What a request means is for the streams that its
// factory makes.
//
// Threading: the thread of the connection's loop.
// Ownership: owns its streams.
// Failure: a peer that breaks the protocol is told so, and the session is over.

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
    /// A stream for the request with this header, which it gets by OnHeaders next.
    virtual std::unique_ptr<Http2Stream> MakeStream(const HeaderBlock& headers) = 0;

   protected:
    ~Factory() = default;
  };

  /// New streams are refused while `budget` is tight and the connection holds more than its share.
  Http2Session(const Http2Options& options, const MemoryBudget* budget, Factory* factory);

  /// Says twice that the session ends: first without naming a last call, and when the peer has
  /// heard that, with the last one that counts. So no call that was on its way is lost. Called
  /// again, it says the second word without the peer's answer.
  void BeginEnd() override;
  void Cancel() override;
  [[nodiscard]] bool HasBegun() const override { return has_begun_; }

 private:
  struct Callbacks;  // what libnghttp2 calls

  [[nodiscard]] bool IsMemoryTight() const override { return budget_->IsTightFor(held_bytes()); }
  void OnPing(const nghttp2_ping& ping);
  /// Names the last call that counts; those that follow are ignored.
  void NameLastStream();

  const MemoryBudget* const budget_;
  Factory* const factory_;
  bool has_begun_ = false;    // the peer has sent its settings and acknowledged ours
  bool is_refusing_ = false;  // the request that is being read
  bool is_ending_ = false;
  bool has_named_last_ = false;
};

}  // namespace sluice::net
