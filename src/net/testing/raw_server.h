// SPDX-License-Identifier: Apache-2.0
#pragma once

// The server's side of HTTP/2 frame by frame, for what no library would send.
//
// Threading: each connection has a thread of its own, on which the test's function serves it.
// Reads wait for ten seconds at most.

#include <nghttp2/nghttp2.h>

#include <atomic>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <thread>
#include <utility>
#include <vector>

#include "net/testing/raw_client.h"
#include "net/unique_fd.h"

namespace sluice::net::testing {

class RawConnection {
 public:
  using Fields = std::vector<std::pair<std::string, std::string>>;

  RawConnection(UniqueFd socket, int number);
  ~RawConnection();

  /// How many connections there were before this one.
  [[nodiscard]] int number() const { return number_; }

  /// Reads what is there, at least a byte; nothing at the end of the stream.
  std::string ReadSome();
  void Write(std::string_view bytes);
  void WriteFrame(std::uint8_t type, std::uint8_t flags, std::int32_t stream,
                  std::string_view payload);

  /// Reads the preface, sends settings, and agrees to the client's.
  void Begin(const std::vector<nghttp2_settings_entry>& settings = {});
  std::optional<Frame> Read();
  /// Reads frames until one has the type. Nothing when the client has left.
  std::optional<Frame> ReadUntil(std::uint8_t type);
  /// Reads frames until a request is complete. Returns its stream, or 0 when the client has left.
  std::int32_t ReadRequest();
  /// Reads frames until the client opens the stream's window again, and returns by how much; 0 when
  /// it has left.
  std::int64_t ReadWindow(std::int32_t stream);
  /// A field of the last header that was read; empty without one.
  [[nodiscard]] std::string Field(const std::string& name) const;

  void SendHeader(std::int32_t stream, const Fields& fields, bool is_end);
  /// A whole response of gRPC with this message.
  void Respond(std::int32_t stream, std::string_view message);
  void Reset(std::int32_t stream, std::uint32_t code);
  void Goaway(std::int32_t last_stream, std::uint32_t code, std::string_view reason = {});

 private:
  bool Fill(std::size_t bytes);
  void Inflate(const std::string& block);

  const UniqueFd socket_;
  const int number_;
  std::string input_;
  std::map<std::string, std::string> fields_;  // of the last header
  nghttp2_hd_deflater* deflater_ = nullptr;
  nghttp2_hd_inflater* inflater_ = nullptr;
};

class RawServer {
 public:
  using Serve = std::function<void(RawConnection&)>;

  /// The connection is closed when `serve` returns.
  explicit RawServer(Serve serve);
  /// Waits for all connections. Requires: clients close theirs, or `serve` returns by itself.
  ~RawServer();

  [[nodiscard]] int port() const { return port_; }
  [[nodiscard]] int connections() const { return connections_; }

 private:
  void Accept();

  const Serve serve_;
  UniqueFd listening_;
  UniqueFd stop_;
  int port_ = 0;
  std::atomic<int> connections_ = 0;
  std::vector<std::thread> threads_;
  std::thread accepting_;
};

}  // namespace sluice::net::testing
