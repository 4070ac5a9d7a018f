// SPDX-License-Identifier: Apache-2.0
#pragma once

// The client's side of HTTP/2 frame by frame, for what no library would send.
//
// Threading: one thread. Reads wait for ten seconds at most.

#include <nghttp2/nghttp2.h>

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "net/unique_fd.h"

namespace sluice::net::testing {

struct Frame {
  std::uint8_t type = 0;
  std::uint8_t flags = 0;
  std::int32_t stream = 0;
  std::string payload;

  /// Of RST_STREAM, and of GOAWAY.
  [[nodiscard]] std::uint32_t ErrorCode() const;
};

/// Everything that was received on a stream.
struct RawResponse {
  std::map<std::string, std::string> fields;  // of headers and trailers
  std::string data;
  std::optional<std::uint32_t> reset;  // the code of RST_STREAM
  bool is_ended = false;               // by the server's side
};

class RawClient {
 public:
  using Fields = std::vector<std::pair<std::string, std::string>>;

  explicit RawClient(int port);
  ~RawClient();

  void Write(std::string_view bytes);
  void WriteFrame(std::uint8_t type, std::uint8_t flags, std::int32_t stream,
                  std::string_view payload);
  /// The preface with empty settings, and the agreement to the server's.
  void Begin();
  /// The headers of a gRPC call; `fields` replace or add to the usual ones.
  void Open(std::int32_t stream, std::string_view path, const Fields& fields = {},
            std::uint8_t flags = NGHTTP2_FLAG_END_HEADERS);
  /// In as many frames as needed.
  void Data(std::int32_t stream, std::string_view bytes, bool is_end);

  /// The next frame; nothing when the server has closed the connection.
  std::optional<Frame> Read();
  /// Reads frames until the stream has ended or was reset, or the connection ended.
  RawResponse ReadResponse(std::int32_t stream);
  /// Reads frames until one has the type, or the connection ended.
  std::optional<Frame> ReadUntil(std::uint8_t type);

  [[nodiscard]] int fd() const { return socket_.get(); }

 private:
  void Inflate(const Frame& frame, RawResponse* response);

  const UniqueFd socket_;
  nghttp2_hd_inflater* inflater_ = nullptr;
};

}  // namespace sluice::net::testing
