// SPDX-License-Identifier: Apache-2.0
#pragma once

// Clients for tests: a plain socket and a TLS session, with control over every
// byte. All waits fail after kTestTimeout.
//
// Threading: not thread-safe.

#include <openssl/ssl.h>

#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "net/unique_fd.h"

namespace sluice::net::testing {

inline constexpr auto kTestTimeout = std::chrono::seconds(20);

/// Polls until the condition holds. Returns false after kTestTimeout.
bool WaitUntil(const std::function<bool()>& condition);

/// A connection to 127.0.0.1 (or ::1).
class TestSocket {
 public:
  enum class Family { kIpv4, kIpv6 };
  explicit TestSocket(std::uint16_t port, Family family = Family::kIpv4);
  /// Creates the socket without connecting it.
  static TestSocket Unconnected() { return TestSocket(); }
  void Connect(std::uint16_t port);

  /// False when the peer has closed.
  bool Send(std::string_view bytes);
  /// Closes the sending direction.
  void FinishSending();
  /// Closes with a reset (RST).
  void Reset();

  /// Returns some bytes, or nothing at the end of the stream or after a reset.
  std::string Receive();
  std::string ReceiveToEnd();
  /// Waits until the peer closes the connection. Discards received bytes.
  bool IsClosedByPeer();
  /// Waits at most `within` for data.
  bool IsReadable(std::chrono::milliseconds within);

  [[nodiscard]] bool is_connected() const { return is_connected_; }
  /// The address that the server sees as its peer, such as `127.0.0.1:40000`.
  [[nodiscard]] std::string LocalAddress() const;
  [[nodiscard]] int fd() const { return fd_.get(); }

 private:
  TestSocket();
  UniqueFd fd_;
  bool is_connected_ = false;
};

/// A TLS client over a TestSocket.
class TestTlsClient {
 public:
  using SendBytes = std::function<bool(std::string_view)>;

  /// `alpn`: the protocols to offer, in order; empty: no ALPN extension.
  /// `send`: replaces TestSocket::Send, for example to send single bytes.
  TestTlsClient(TestSocket* socket, const std::vector<std::string>& alpn, SendBytes send = {});

  bool Handshake();
  bool Send(std::string_view bytes);
  std::string ReceiveToEnd();
  /// The certificate of the server as PEM. Requires: Handshake.
  std::string PeerCertificate();
  [[nodiscard]] std::string Alpn() const;
  /// Returns the ClientHello. Call this instead of Handshake.
  std::string ClientHello();

 private:
  bool Flush();
  bool Fill();

  TestSocket* const socket_;
  SendBytes send_;
  std::unique_ptr<SSL_CTX, decltype(&SSL_CTX_free)> context_;
  std::unique_ptr<SSL, decltype(&SSL_free)> ssl_;
};

struct HttpReply {
  int status = 0;  // 0: no complete reply
  std::string header;
  std::string body;
};

/// Parses a response that ends with the stream or has a Content-Length.
HttpReply ParseReply(std::string_view text);
/// Reads one response with a Content-Length from a connection that stays open.
HttpReply ReceiveReply(TestSocket& socket);

/// A temporary folder with `cert.pem` and `key.pem` for 127.0.0.1 and localhost.
class TestCertificate {
 public:
  TestCertificate();
  ~TestCertificate();
  TestCertificate(const TestCertificate&) = delete;
  TestCertificate& operator=(const TestCertificate&) = delete;

  [[nodiscard]] std::string certificate_file() const { return folder_ + "/cert.pem"; }
  [[nodiscard]] std::string key_file() const { return folder_ + "/key.pem"; }
  [[nodiscard]] std::string certificate_pem() const;
  /// The folder, where tests can add files.
  [[nodiscard]] const std::string& folder() const { return folder_; }

 private:
  std::string folder_;
};

}  // namespace sluice::net::testing
