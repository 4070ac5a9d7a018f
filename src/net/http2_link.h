// SPDX-License-Identifier: Apache-2.0
#pragma once

// The interface of an HTTP/2 session to its streams.
//
// Threading: the thread of the connection's loop.

#include <nghttp2/nghttp2.h>

#include <cstddef>

#include "net/output.h"

namespace sluice::net {

class Http2Link {
 public:
  Http2Link() = default;
  Http2Link(const Http2Link&) = delete;
  Http2Link& operator=(const Http2Link&) = delete;

  /// Frames were submitted, or a stream has data again.
  virtual void ScheduleSend() = 0;
  /// `stream_bytes` has grown substantially.
  virtual void Account() = 0;
  /// Whether the budget is tight and this connection exceeds its fair share.
  [[nodiscard]] virtual bool IsMemoryTight() const { return false; }

  nghttp2_session* nghttp2 = nullptr;
  Output* output = nullptr;      ///< The destination of frames, during Produce.
  std::size_t stream_bytes = 0;  ///< The memory of all streams.

 protected:
  ~Http2Link() = default;
};

}  // namespace sluice::net
