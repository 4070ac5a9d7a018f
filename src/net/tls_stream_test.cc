// SPDX-License-Identifier: Apache-2.0

// Both sides of TLS, with each other and with a client that controls every byte.

#include "net/tls_stream.h"

#include <fcntl.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <openssl/err.h>
#include <openssl/pem.h>
#include <sys/socket.h>

#include <array>
#include <fstream>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "net/testing/connection_host.h"
#include "net/testing/socket_client.h"
#include "net/testing/test_issuer.h"
#include "net/tls_client_context.h"
#include "net/tls_server_context.h"

#if defined(__SANITIZE_THREAD__) && OPENSSL_VERSION_NUMBER >= 0x30200000
// These versions order their reference counts with atomics, which the sanitizer cannot see in an
// uninstrumented library. It would report every object that another thread frees.
extern "C" const char* __tsan_default_suppressions() { return "called_from_lib:libcrypto.so\n"; }
#endif

namespace sluice::net {
namespace {

using ::testing::HasSubstr;
using testing::SessionScript;
using testing::TestIdentity;
using testing::TestSocket;
using testing::TestTlsClient;

std::shared_ptr<const TlsServerContext> ServerWith(const TestIdentity& identity) {
  auto context = TlsServerContext::Make(identity.certificate_pem, identity.key_pem);
  SLUICE_CHECK(context.ok(), Message(context.status()));
  return *std::move(context);
}

class TlsStreamTest : public ::testing::Test {
 protected:
  std::uint16_t port() const { return static_cast<std::uint16_t>(listening_.port); }

  // Serves the client that has connected.
  void Accept(const std::shared_ptr<const TlsServerContext>& context = nullptr) {
    server_->is_echo = true;
    host_.Add((context ? context : context_)->Accept(testing::Accept(listening_)), server_);
  }

  // Begins to connect with our own client, which trusts the issuer.
  void Connect(const std::string& host, const std::string& protocol,
               const ClientCertificate& own = {}) {
    const std::string roots = folder_.folder() + "/roots.pem";
    std::ofstream(roots) << issuer_.certificate_pem();
    const auto context = TlsClientContext::Make(roots, own);
    ASSERT_TRUE(context.ok()) << context.status();
    auto stream = (*context)->Connect(ConnectedSocket(), host, protocol);
    ASSERT_TRUE(stream.ok()) << stream.status();
    host_.Add(*std::move(stream), client_);
  }
  UniqueFd ConnectedSocket() const {
    UniqueFd socket = testing::ConnectToLoopback(listening_.port);
    EXPECT_EQ(::fcntl(socket.get(), F_SETFL, O_NONBLOCK), 0);
    return socket;
  }

  // Why our client's connection has ended.
  std::string ClientError() {
    EXPECT_TRUE(host_.WaitUntil([this] { return client_->has_ended; }));
    return std::string(Message(client_->error));
  }
  // The same for a server with this certificate.
  std::string ErrorWith(const TestIdentity& identity, const std::string& host = "localhost") {
    client_ = std::make_shared<SessionScript>();
    Connect(host, "h2");
    Accept(ServerWith(identity));
    return ClientError();
  }

  const testing::TestCertificate folder_;
  const testing::TestIssuer issuer_;
  const std::shared_ptr<const TlsServerContext> context_ = ServerWith(issuer_.Issue());
  const testing::Listening listening_ = testing::ListenOnLoopback();
  std::shared_ptr<SessionScript> server_ = std::make_shared<SessionScript>();
  std::shared_ptr<SessionScript> client_ = std::make_shared<SessionScript>();
  testing::ConnectionHost host_;
};

TEST_F(TlsStreamTest, TheServerChoosesTheProtocol) {
  const std::vector<std::pair<std::vector<std::string>, std::string>> cases{
      {{"h2"}, "h2"},
      {{"http/1.1"}, "http/1.1"},
      {{"http/1.1", "h2"}, "h2"},
      {{"grpc-exp", "h2"}, "h2"},
      {{"http/1.0"}, "http/1.0"},
      {{}, "http/1.1"},
  };
  for (const auto& [offered, chosen] : cases) {
    TestSocket socket(port());
    TestTlsClient client(&socket, offered);
    server_ = std::make_shared<SessionScript>();
    Accept();
    ASSERT_TRUE(client.Handshake());
    EXPECT_EQ(client.Alpn(), offered.empty() ? "" : chosen);
    ASSERT_TRUE(host_.WaitUntil([this] { return !server_->protocol.empty(); }));
    EXPECT_EQ(server_->protocol, chosen);
  }
}

TEST_F(TlsStreamTest, AClientOfAnotherProtocolGetsAnAlert) {
  TestSocket socket(port());
  TestTlsClient client(&socket, {"acme-tls/1"});
  Accept();
  ERR_clear_error();
  EXPECT_FALSE(client.Handshake());
  EXPECT_EQ(ERR_GET_REASON(ERR_peek_last_error()), SSL_R_TLSV1_ALERT_NO_APPLICATION_PROTOCOL);
}

TEST_F(TlsStreamTest, AHandshakeInSingleBytesWorks) {
  TestSocket socket(port());
  TestTlsClient client(&socket, {"h2"}, [&socket](std::string_view bytes) {
    for (const char byte : bytes) {
      if (!socket.Send({&byte, 1})) return false;
    }
    return true;
  });
  Accept();
  ASSERT_TRUE(client.Handshake());
  ASSERT_TRUE(client.Send("hello"));
  ASSERT_TRUE(host_.WaitUntil([this] { return server_->received == "hello"; }));
}

TEST_F(TlsStreamTest, ClientAndServerExchangeBytesOfAnySize) {
  Connect("localhost", "h2");
  Accept();
  ASSERT_TRUE(host_.WaitUntil([this] { return client_->act != nullptr; }));
  std::string sent;
  for (const std::size_t size : {1, 100, 16'384, 16'385, 5'000'000}) {
    std::string part(size, '\0');
    for (std::size_t i = 0; i < size; ++i) part[i] = static_cast<char>(i * 31 + i / 251);
    sent += part;
    host_.Run([&] { client_->act(part); });
  }
  EXPECT_TRUE(host_.WaitUntil([&] { return client_->received.size() >= sent.size(); }));
  EXPECT_TRUE(client_->received == sent);
  EXPECT_EQ(client_->protocol, "h2");
}

TEST_F(TlsStreamTest, Tls12IsServedAndOlderVersionsAreRefused) {
  for (const int version : {TLS1_2_VERSION, TLS1_1_VERSION}) {
    const SslContextPtr context = MakeTlsContext(TLS_client_method());
    SSL_CTX_set_min_proto_version(context.get(), version);
    SSL_CTX_set_max_proto_version(context.get(), version);
    SSL_CTX_set_cipher_list(context.get(), "ALL:@SECLEVEL=0");
    SslPtr ssl = MakeSsl(context.get());
    SSL_set_connect_state(ssl.get());
    client_ = std::make_shared<SessionScript>();
    host_.Add(std::make_unique<TlsStream>(ConnectedSocket(), std::move(ssl), false), client_);
    Accept();
    if (version == TLS1_2_VERSION) {
      EXPECT_TRUE(host_.WaitUntil([this] { return client_->act != nullptr; }));
    } else {
      EXPECT_EQ(ClientError(), "the peer has refused the TLS handshake: protocol version");
    }
  }
}

TEST_F(TlsStreamTest, ACertificateIsVerifiedAndARefusalNamesTheCause) {
  EXPECT_THAT(ErrorWith(issuer_.Issue("DNS:localhost", -60)),
              HasSubstr("the certificate of localhost has expired; this machine's clock says 2"));
  EXPECT_EQ(ErrorWith(issuer_.Issue("DNS:example.com")),
            "the peer's certificate is not valid for localhost");
  EXPECT_EQ(ErrorWith(issuer_.Issue("DNS:localhost"), "127.0.0.1"),
            "the peer's certificate is not valid for 127.0.0.1");
  EXPECT_THAT(ErrorWith(testing::TestIssuer("stranger").Issue()),
              HasSubstr("the certificate of localhost has an unknown issuer"));
}

TEST_F(TlsStreamTest, AnAddressOrAnAbsoluteNameMayBeExpected) {
  for (const char* const host : {"127.0.0.1", "localhost."}) {
    client_ = std::make_shared<SessionScript>();
    Connect(host, "http/1.1");
    Accept();
    EXPECT_TRUE(host_.WaitUntil([this] { return client_->act != nullptr; })) << host;
  }
}

TEST_F(TlsStreamTest, ARefusedClientCertificateReplacesTheErrorOfAWrite) {
  const std::string roots = folder_.folder() + "/roots.pem";
  std::ofstream(roots) << issuer_.certificate_pem();
  const TestIdentity identity = issuer_.Issue();
  const auto trusting =
      TlsServerContext::Make(identity.certificate_pem, identity.key_pem, issuer_.certificate_pem());
  const auto stranger =
      TlsClientContext::Make(roots, {folder_.certificate_file(), folder_.key_file()});
  ASSERT_TRUE(trusting.ok() && stranger.ok());
  std::array<int, 2> ends{};
  ASSERT_EQ(::socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, ends.data()), 0);
  const auto client = *(*stranger)->Connect(UniqueFd(ends[0]), "localhost", "h2");
  {
    const auto server = (*trusting)->Accept(UniqueFd(ends[1]));
    ASSERT_EQ(client->Handshake(), IoResult::kWantRead);
    ASSERT_EQ(server->Handshake(), IoResult::kWantRead);
    ASSERT_EQ(client->Handshake(), IoResult::kDone);
    ASSERT_EQ(server->Handshake(), IoResult::kEnd);
  }
  Output output;
  output.Add("hello");
  ASSERT_EQ(client->Write(&output), IoResult::kEnd);
  std::array<char, 16> buffer{};
  std::size_t size = 0;
  ASSERT_EQ(client->Read(buffer, &size), IoResult::kEnd);
  EXPECT_EQ(Message(client->error()), "the server has refused the client certificate: unknown CA");
}

TEST_F(TlsStreamTest, AClientWithItsOwnCertificateStillVerifiesTheServer) {
  Connect("localhost", "h2", {folder_.certificate_file(), folder_.key_file()});
  Accept(ServerWith(testing::TestIssuer("a stranger").Issue()));
  EXPECT_THAT(ClientError(), HasSubstr("unknown issuer"));
}

TEST_F(TlsStreamTest, AnEmptyHostIsRefused) {
  const auto context = TlsClientContext::Make(folder_.certificate_file());
  ASSERT_TRUE(context.ok());
  for (const std::string& host : {std::string(), std::string("."), std::string("a\0b", 3)}) {
    EXPECT_EQ((*context)->Connect(UniqueFd(), host, "h2").status().code(),
              absl::StatusCode::kInvalidArgument);
  }
}

TEST_F(TlsStreamTest, APeerWithoutTlsIsNamed) {
  Connect("localhost", "h2");
  const auto plain = std::make_shared<SessionScript>();
  host_.Add(std::make_unique<SocketStream>(testing::Accept(listening_)), plain);
  ASSERT_TRUE(host_.WaitUntil([&] { return plain->act != nullptr; }));
  host_.Run([&] { plain->act("HTTP/1.1 400 Bad Request\r\n\r\n"); });
  EXPECT_EQ(ClientError(), "the peer does not speak TLS on this port");
}

TEST_F(TlsStreamTest, AServerWithoutHttp2IsRefusedByGrpc) {
  // It has our certificate, and does not use ALPN.
  const TestIdentity identity = issuer_.Issue();
  const SslContextPtr context = MakeTlsContext(TLS_server_method());
  const BioPtr certificate(BIO_new_mem_buf(identity.certificate_pem.data(), -1));
  const BioPtr key(BIO_new_mem_buf(identity.key_pem.data(), -1));
  SSL_CTX_use_certificate(
      context.get(),
      CertificatePtr(PEM_read_bio_X509(certificate.get(), nullptr, nullptr, nullptr)).get());
  SSL_CTX_use_PrivateKey(
      context.get(), KeyPtr(PEM_read_bio_PrivateKey(key.get(), nullptr, nullptr, nullptr)).get());
  SslPtr ssl = MakeSsl(context.get());
  SSL_set_accept_state(ssl.get());
  Connect("localhost", "h2");
  host_.Add(std::make_unique<TlsStream>(testing::Accept(listening_), std::move(ssl), false),
            server_);
  EXPECT_EQ(ClientError(), "the peer does not offer HTTP/2 on this port (ALPN)");
}

TEST_F(TlsStreamTest, AnEndWithoutCloseNotifyIsToldApart) {
  for (const bool is_proper : {true, false}) {
    server_ = std::make_shared<SessionScript>();
    client_ = std::make_shared<SessionScript>();
    Connect("localhost", "http/1.1");
    UniqueFd socket = testing::Accept(listening_);
    const int fd = socket.get();
    host_.Add(context_->Accept(std::move(socket)), server_);
    ASSERT_TRUE(host_.WaitUntil([this] { return client_->act && server_->act; }));
    host_.Run([&] {
      if (!is_proper) ::shutdown(fd, SHUT_WR);
      if (is_proper) server_->is_finished = true;
      if (is_proper) server_->act("all");
    });
    EXPECT_THAT(ClientError(), HasSubstr(is_proper ? "" : "without ending its TLS stream"));
    EXPECT_EQ(client_->error.ok(), is_proper);
    EXPECT_TRUE(client_->has_peer_ended);
    EXPECT_EQ(client_->received, is_proper ? "all" : "");
  }
}

TEST_F(TlsStreamTest, BytesBufferedBeforeAReadPauseAreNotLost) {
  TestSocket socket(port());
  TestTlsClient client(&socket, {"http/1.1"});
  server_->wants_input = false;
  Accept();
  ASSERT_TRUE(client.Handshake());
  for (int i = 0; i < 100; ++i) ASSERT_TRUE(client.Send("0123456789"));
  ASSERT_TRUE(host_.WaitUntil([this] { return server_->act != nullptr; }));
  host_.Run([this] {
    EXPECT_EQ(server_->received, "");
    server_->wants_input = true;
    server_->act("");
  });
  EXPECT_TRUE(host_.WaitUntil([this] { return server_->received.size() == 1000; }));
}

TEST_F(TlsStreamTest, AnAnnouncedClientHelloIsAccountedFor) {
  TestSocket socket(port());
  Accept();
  ASSERT_TRUE(host_.WaitUntil([this] { return host_.budget().used() < 100'000; }));
  // A record with the header of a ClientHello of 130,816 bytes, for which OpenSSL takes room.
  ASSERT_TRUE(socket.Send(std::string_view("\x16\x03\x01\x00\x04\x01\x01\xff\x00", 9)));
  EXPECT_TRUE(host_.WaitUntil([this] { return host_.budget().used() > 200'000; }));
}

TEST_F(TlsStreamTest, AnIdleConnectionHoldsLittle) {
  TestSocket socket(port());
  TestTlsClient client(&socket, {"h2"});
  Accept();
  const std::size_t in_handshake = host_.budget().used();
  ASSERT_TRUE(client.Handshake());
  ASSERT_TRUE(client.Send("hello"));
  ASSERT_TRUE(host_.WaitUntil([this] { return server_->received == "hello"; }));
  EXPECT_TRUE(host_.WaitUntil([this] { return host_.budget().used() < 40'000; }));
  EXPECT_GT(in_handshake, host_.budget().used());
}

}  // namespace
}  // namespace sluice::net
