// SPDX-License-Identifier: Apache-2.0
#include "listener/port_server.h"

#include <grpcpp/channel.h>
#include <grpcpp/client_context.h>
#include <grpcpp/create_channel.h>
#include <grpcpp/generic/generic_stub.h>
#include <grpcpp/security/credentials.h>
#include <gtest/gtest.h>

#include <poll.h>
#include <sys/socket.h>

#include <algorithm>
#include <atomic>
#include <filesystem>
#include <fstream>
#include <future>
#include <mutex>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "net/grpc_unary_call.h"
#include "net/testing/socket_client.h"

// Tests both protocols on one port with a gRPC client, an HTTP/1.1 socket, and a TLS client behind
// a proxy that splits its bytes. Also tests start, drain, health checks and reflection.

namespace sluice::listener::server_test {
namespace {

using net::GrpcCall;
using net::GrpcHandler;
using net::GrpcMethod;
using net::GrpcMethods;
using net::GrpcStatus;
using net::GrpcUnaryCall;
using net::ToGrpcPayload;
using net::testing::HttpReply;
using net::testing::kTestTimeout;
using net::testing::ParseReply;
using net::testing::ReceiveReply;
using net::testing::TestCertificate;
using net::testing::TestSocket;
using net::testing::TestTlsClient;
using net::testing::WaitUntil;

constexpr std::string_view kPreface = "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n";
// HTTP/2 frames without payload: SETTINGS, and its acknowledgement.
const std::string kSettings("\0\0\0\x04\0\0\0\0\0", 9);
const std::string kSettingsAck("\0\0\0\x04\x01\0\0\0\0", 9);
const std::string kPing = std::string("\0\0\x08\x06\0\0\0\0\0", 9) + "pingpong";
constexpr std::uint8_t kFrameSettings = 4;
constexpr std::uint8_t kFramePing = 6;
constexpr std::uint8_t kFrameGoAway = 7;
constexpr Duration kSoon = absl::Milliseconds(100);

grpc::ByteBuffer ToBuffer(std::string_view bytes) {
  const grpc::Slice slice(bytes.data(), bytes.size());
  return {&slice, 1};
}

std::string ToString(const grpc::ByteBuffer& buffer) {
  std::vector<grpc::Slice> slices;
  static_cast<void>(buffer.Dump(&slices));
  std::string bytes;
  for (const grpc::Slice& slice : slices) {
    bytes.append(reinterpret_cast<const char*>(slice.begin()), slice.size());
  }
  return bytes;
}

// Responds to every call with its peer and its request. Calls of `/test/Hold` wait until they are
// released.
class EchoService {
  class Call;

 public:
  void AddTo(GrpcMethods* methods) {
    methods->Add("/test/Echo", std::make_unique<Method>(this, /*holds=*/false));
    methods->Add("/test/Hold", std::make_unique<Method>(this, /*holds=*/true));
  }
  void Release() {
    std::vector<Call*> held;
    {
      const std::lock_guard lock(mutex_);
      held.swap(held_);
    }
    for (Call* call : held) call->Reply();
  }
  bool WaitForHeld() {
    return WaitUntil([this] {
      const std::lock_guard lock(mutex_);
      return !held_.empty();
    });
  }
  /// Whether the client of all held calls has been answered without them.
  bool WaitUntilOver() {
    return WaitUntil([this] {
      const std::lock_guard lock(mutex_);
      return std::all_of(held_.begin(), held_.end(),
                         [](Call* call) { return call->is_cancelled(); });
    });
  }

 private:
  class Call final : public GrpcUnaryCall {
   public:
    Call(GrpcCall* call, EchoService* service, bool holds)
        : GrpcUnaryCall(call),
          service_(service),
          holds_(holds),
          response_(call->peer().address + " ") {}

    void Reply() { Done(); }

   private:
    GrpcStatus Parse(std::string_view request) override {
      response_ += request;
      return {};
    }
    void Work() override {
      if (!holds_) return Done();
      const std::lock_guard lock(service_->mutex_);
      service_->held_.push_back(this);
    }
    void Respond(GrpcCall* call) override {
      call->Send(ToGrpcPayload(response_));
      call->Finish({});
    }

    EchoService* const service_;
    const bool holds_;
    std::string response_;
  };

  class Method final : public GrpcMethod {
   public:
    Method(EchoService* service, bool holds) : service_(service), holds_(holds) {}
    GrpcHandler* Begin(GrpcCall* call) override { return new Call(call, service_, holds_); }

   private:
    EchoService* const service_;
    const bool holds_;
  };

  std::mutex mutex_;
  std::vector<Call*> held_;
};

class EchoHandler final : public net::HttpHandler {
 public:
  void Handle(net::HttpRequest request, net::HttpResponder responder) override {
    if (request.path == "/hold") {
      const std::lock_guard lock(mutex_);
      held_.push_back(std::move(responder));
      return;
    }
    net::HttpResponse response;
    response.body = request.peer + (request.is_tls ? " tls" : " cleartext");
    responder.Send(std::move(response));
  }
  bool WaitForHeld() {
    return WaitUntil([this] {
      const std::lock_guard lock(mutex_);
      return !held_.empty();
    });
  }
  void Release() {
    const std::lock_guard lock(mutex_);
    for (net::HttpResponder& responder : held_) {
      net::HttpResponse response;
      response.body = "released";
      responder.Send(std::move(response));
    }
    held_.clear();
  }

 private:
  std::mutex mutex_;
  std::vector<net::HttpResponder> held_;
};

struct CallResult {
  grpc::Status status;
  std::string response;
};

// An asynchronous call. The caller keeps the references to the channel: if the callback thread of
// gRPC released the last one, it would join itself.
class StartedCall {
 public:
  StartedCall(const std::shared_ptr<grpc::Channel>& channel, const std::string& method,
              std::string_view request)
      : parts_(std::make_unique<Parts>(channel)) {
    auto promise = std::make_shared<std::promise<CallResult>>();
    result_ = promise->get_future();
    parts_->context.set_deadline(std::chrono::system_clock::now() + kTestTimeout);
    parts_->request = ToBuffer(request);
    parts_->stub.UnaryCall(&parts_->context, method, grpc::StubOptions(), &parts_->request,
                           &parts_->response,
                           [promise, response = &parts_->response](grpc::Status status) {
                             std::string bytes = status.ok() ? ToString(*response) : "";
                             promise->set_value({std::move(status), std::move(bytes)});
                           });
  }
  StartedCall(const StartedCall&) = delete;
  StartedCall& operator=(const StartedCall&) = delete;
  ~StartedCall() {
    if (result_.valid()) result_.wait();
  }

  CallResult get() { return result_.get(); }

 private:
  struct Parts {
    explicit Parts(const std::shared_ptr<grpc::Channel>& channel) : stub(channel) {}
    grpc::GenericStub stub;
    grpc::ClientContext context;
    grpc::ByteBuffer request;
    grpc::ByteBuffer response;
  };
  std::unique_ptr<Parts> parts_;
  std::future<CallResult> result_;
};

std::shared_ptr<grpc::Channel> Connect(std::uint16_t port,
                                       const std::shared_ptr<grpc::ChannelCredentials>&
                                           credentials = grpc::InsecureChannelCredentials(),
                                       grpc::ChannelArguments arguments = {}) {
  // By default, all channels of a process share connections.
  arguments.SetInt(GRPC_ARG_USE_LOCAL_SUBCHANNEL_POOL, 1);
  return grpc::CreateCustomChannel("ipv4:127.0.0.1:" + std::to_string(port), credentials,
                                   arguments);
}

std::shared_ptr<grpc::ChannelCredentials> Trusting(const TestCertificate& certificate) {
  grpc::SslCredentialsOptions options;
  options.pem_root_certs = certificate.certificate_pem();
  return grpc::SslCredentials(options);
}

class ServerTest : public ::testing::Test {
 protected:
  static PortServerOptions Loopback() {
    PortServerOptions options;
    options.listen = {"127.0.0.1:0"};
    return options;
  }
  static PortServerOptions WithTls(const TestCertificate& certificate) {
    PortServerOptions options = Loopback();
    options.tls = {certificate.certificate_file(), certificate.key_file()};
    return options;
  }

  void StartServer(const PortServerOptions& options) {
    server_.reset();
    GrpcMethods methods;
    service_.AddTo(&methods);
    auto server = PortServer::Start(options, std::move(methods), &handler_);
    ASSERT_TRUE(server.ok()) << Message(server.status());
    server_ = *std::move(server);
  }

  Status StartFailure(const PortServerOptions& options) {
    return PortServer::Start(options, {}, &handler_).status();
  }

  CallResult Call(const std::shared_ptr<grpc::Channel>& channel, const std::string& method,
                  std::string_view request) {
    return StartedCall(channel, method, request).get();
  }

  EchoService service_;
  EchoHandler handler_;
  std::unique_ptr<PortServer> server_;
};

TEST_F(ServerTest, GrpcAndHttpShareOnePortAndSeeTheirPeers) {
  StartServer(Loopback());
  const auto channel = Connect(server_->port());
  TestSocket http(server_->port());
  for (int round = 0; round < 3; ++round) {
    const CallResult call = Call(channel, "/test/Echo", "hello");
    EXPECT_TRUE(call.status.ok()) << call.status.error_message();
    EXPECT_TRUE(call.response.starts_with("127.0.0.1:")) << call.response;
    EXPECT_TRUE(call.response.ends_with(" hello")) << call.response;
    ASSERT_TRUE(http.Send("GET / HTTP/1.1\r\nHost: h\r\n\r\n"));
    EXPECT_EQ(ReceiveReply(http).body, http.LocalAddress() + " cleartext");
  }
  EXPECT_EQ(server_->stats().grpc, 1);
  EXPECT_EQ(server_->stats().http1, 1);
}

TEST_F(ServerTest, GrpcPeerIsTheClientsOwnAddress) {
  // A raw socket knows its own address, which the service returns.
  StartServer(Loopback());
  TestSocket client(server_->port());
  // HEADERS without Huffman coding and without table references: stream 1, END_HEADERS.
  const auto literal = [](std::string_view name, std::string_view value) {
    std::string field(1, '\0');
    field.push_back(static_cast<char>(name.size()));
    field.append(name).push_back(static_cast<char>(value.size()));
    return field.append(value);
  };
  const std::string block = literal(":method", "POST") + literal(":scheme", "http") +
                            literal(":path", "/test/Echo") + literal(":authority", "h") +
                            literal("te", "trailers") + literal("content-type", "application/grpc");
  const std::string headers = std::string("\0\0", 2) + static_cast<char>(block.size()) +
                              std::string("\x01\x04\0\0\0\x01", 6) + block;
  const std::string data("\0\0\x05\0\x01\0\0\0\x01\0\0\0\0\0", 14);  // an empty message, the end
  ASSERT_TRUE(client.Send(std::string(kPreface) + kSettings + headers + data));
  std::string received;
  const std::string expected = client.LocalAddress() + " ";
  while (received.find(expected) == std::string::npos) {
    const std::string part = client.Receive();
    ASSERT_FALSE(part.empty()) << "closed without the peer's address";
    received += part;
  }
}

TEST_F(ServerTest, GrpcAndHttpShareOnePortWithTls) {
  const TestCertificate certificate;
  StartServer(WithTls(certificate));
  const CallResult call =
      Call(Connect(server_->port(), Trusting(certificate)), "/test/Echo", "secret");
  EXPECT_TRUE(call.status.ok()) << call.status.error_message();
  EXPECT_TRUE(call.response.ends_with(" secret"));

  for (const std::vector<std::string>& alpn :
       {std::vector<std::string>{}, {"http/1.1"}, {"http/1.1", "other"}}) {
    TestSocket socket(server_->port());
    TestTlsClient http(&socket, alpn);
    ASSERT_TRUE(http.Handshake());
    EXPECT_EQ(http.Alpn(), alpn.empty() ? "" : "http/1.1");
    ASSERT_TRUE(http.Send("GET / HTTP/1.1\r\nHost: h\r\nConnection: close\r\n\r\n"));
    EXPECT_EQ(ParseReply(http.ReceiveToEnd()).body, socket.LocalAddress() + " tls");
  }
  // Loopback serves plain text beside TLS.
  EXPECT_TRUE(Call(Connect(server_->port()), "/test/Echo", "").status.ok());
}

// Forwards one connection to `port`. Sends the first bytes of the client one by one, each after the
// listener has processed the previous one.
class SplittingProxy {
 public:
  SplittingProxy(PortServer* server, std::size_t cut_bytes)
      : server_(server),
        cut_bytes_(cut_bytes),
        listener_(*net::BindAndListen(*net::SocketAddress::Parse("127.0.0.1:0"))),
        thread_([this] { Run(); }) {}
  ~SplittingProxy() {
    stop_ = true;
    thread_.join();
  }
  SplittingProxy(const SplittingProxy&) = delete;
  SplittingProxy& operator=(const SplittingProxy&) = delete;

  [[nodiscard]] std::uint16_t port() const { return net::BoundAddress(listener_.get())->Port(); }
  [[nodiscard]] std::size_t cut() const { return cut_; }

 private:
  void Run() {
    pollfd waiting{listener_.get(), POLLIN, 0};
    if (::poll(&waiting, 1, 20'000) != 1) return;
    const net::UniqueFd client(::accept4(listener_.get(), nullptr, nullptr, SOCK_CLOEXEC));
    TestSocket upstream(server_->port());
    char buffer[16384];
    while (!stop_) {
      pollfd fds[2] = {{client.get(), POLLIN, 0}, {upstream.fd(), POLLIN, 0}};
      ::poll(fds, 2, 10);
      if (fds[0].revents != 0) {
        const ssize_t count = ::recv(client.get(), buffer, sizeof buffer, 0);
        if (count <= 0) return;
        Forward(upstream, {buffer, static_cast<std::size_t>(count)});
      }
      if (fds[1].revents != 0) {
        const ssize_t count = ::recv(upstream.fd(), buffer, sizeof buffer, 0);
        if (count <= 0 ||
            ::send(client.get(), buffer, static_cast<std::size_t>(count), MSG_NOSIGNAL) != count) {
          return;
        }
      }
    }
  }

  void Forward(TestSocket& upstream, std::string_view bytes) {
    while (!bytes.empty() && cut_ < cut_bytes_) {
      const std::int64_t before = server_->stats().wakeups;
      upstream.Send(bytes.substr(0, 1));
      bytes.remove_prefix(1);
      ++cut_;
      WaitUntil([&] {
        const ListenerStats stats = server_->stats();
        return stats.wakeups > before || stats.pending == 0;
      });
    }
    upstream.Send(bytes);
  }

  PortServer* const server_;
  const std::size_t cut_bytes_;
  const net::UniqueFd listener_;
  std::atomic<bool> stop_{false};
  std::atomic<std::size_t> cut_{0};
  std::thread thread_;
};

TEST_F(ServerTest, GrpcWorksWhenTheClientHelloArrivesInSingleBytes) {
  const TestCertificate certificate;
  StartServer(WithTls(certificate));
  constexpr std::size_t kMoreThanAHello = 1000;
  SplittingProxy proxy(server_.get(), kMoreThanAHello);
  const auto channel = Connect(proxy.port(), Trusting(certificate));
  const CallResult call = Call(channel, "/test/Echo", "cut");
  EXPECT_TRUE(call.status.ok()) << call.status.error_message();
  EXPECT_GT(proxy.cut(), 100U);
}

TEST_F(ServerTest, GrpcWorksWhenThePrefaceArrivesInSingleBytes) {
  StartServer(Loopback());
  SplittingProxy proxy(server_.get(), kPreface.size() + kSettings.size());
  const CallResult call = Call(Connect(proxy.port()), "/test/Echo", "cut");
  EXPECT_TRUE(call.status.ok()) << call.status.error_message();
}

TEST_F(ServerTest, HttpsWorksWhenTheClientHelloArrivesInSingleBytes) {
  const TestCertificate certificate;
  StartServer(WithTls(certificate));
  TestSocket socket(server_->port());
  TestTlsClient http(&socket, {"http/1.1"}, [&socket](std::string_view bytes) {
    for (std::size_t i = 0; i < bytes.size(); ++i) {
      if (!socket.Send(bytes.substr(i, 1))) return false;
    }
    return true;
  });
  ASSERT_TRUE(http.Handshake());
  ASSERT_TRUE(http.Send("GET / HTTP/1.1\r\nHost: h\r\nConnection: close\r\n\r\n"));
  EXPECT_EQ(ParseReply(http.ReceiveToEnd()).status, 200);
}

TEST_F(ServerTest, AReloadedCertificateAppliesToNewConnections) {
  const TestCertificate first;
  const TestCertificate second;
  const TestCertificate served;
  const auto copy = [](const std::string& from, const std::string& to) {
    std::filesystem::copy_file(from, to, std::filesystem::copy_options::overwrite_existing);
  };
  copy(first.certificate_file(), served.certificate_file());
  copy(first.key_file(), served.key_file());
  StartServer(WithTls(served));
  const auto shows = [this](const TestCertificate& certificate) {
    if (!Call(Connect(server_->port(), Trusting(certificate)), "/test/Echo", "").status.ok()) {
      return false;
    }
    TestSocket other(server_->port());
    TestTlsClient http(&other, {"http/1.1"});
    return http.Handshake() && http.PeerCertificate() == certificate.certificate_pem();
  };
  EXPECT_TRUE(shows(first));
  const auto old_grpc = Connect(server_->port(), Trusting(first));
  EXPECT_TRUE(Call(old_grpc, "/test/Echo", "").status.ok());
  TestSocket socket(server_->port());
  TestTlsClient old_http(&socket, {"http/1.1"});
  ASSERT_TRUE(old_http.Handshake());

  copy(second.certificate_file(), served.certificate_file());
  const Status mixed = server_->ReloadTls();
  EXPECT_TRUE(absl::IsInvalidArgument(mixed))
      << mixed;  // the key is still that of the first certificate
  EXPECT_TRUE(shows(first)) << "the old certificate remains in use";
  copy(second.key_file(), served.key_file());
  const Status reloaded = server_->ReloadTls();
  ASSERT_TRUE(reloaded.ok()) << reloaded;
  EXPECT_TRUE(shows(second));

  EXPECT_TRUE(Call(old_grpc, "/test/Echo", "").status.ok());
  ASSERT_TRUE(old_http.Send("GET / HTTP/1.1\r\nHost: a\r\nConnection: close\r\n\r\n"));
  EXPECT_EQ(ParseReply(old_http.ReceiveToEnd()).status, 200);
}

TEST_F(ServerTest, TlsWithoutACertificateIsClosed) {
  StartServer(Loopback());
  TestSocket socket(server_->port());
  TestTlsClient client(&socket, {"h2"});
  EXPECT_FALSE(client.Handshake());
}

// Reads HTTP/2 frames until one of the given type; false when the peer closes.
bool ReceiveFrame(TestSocket& socket, std::uint8_t type, std::string& buffered) {
  while (true) {
    while (buffered.size() >= 9) {
      const auto byte = [&](std::size_t i) { return static_cast<std::uint8_t>(buffered[i]); };
      const std::size_t length = static_cast<std::size_t>(byte(0)) << 16 |
                                 static_cast<std::size_t>(byte(1)) << 8 | byte(2);
      if (buffered.size() < 9 + length) break;
      const std::uint8_t seen = byte(3);
      buffered.erase(0, 9 + length);
      if (seen == type) return true;
      if (seen == kFrameGoAway) return false;
    }
    const std::string part = socket.Receive();
    if (part.empty()) return false;
    buffered += part;
  }
}

TEST_F(ServerTest, HalfOpenGrpcConnectionIsClosedByKeepalive) {
  PortServerOptions options = Loopback();
  options.grpc.keepalive_time = kSoon;
  options.grpc.keepalive_timeout = kSoon;
  StartServer(options);
  TestSocket vanished(server_->port());  // completes the handshake and then sends nothing
  ASSERT_TRUE(vanished.Send(std::string(kPreface) + kSettings + kSettingsAck));
  std::string buffered;
  ASSERT_TRUE(ReceiveFrame(vanished, kFrameSettings, buffered));
  EXPECT_EQ(server_->stats().grpc, 1);
  EXPECT_TRUE(WaitUntil([this] { return server_->stats().open == 0; }));
}

TEST_F(ServerTest, GrpcHandshakeThatStopsIsClosedAtItsDeadline) {
  PortServerOptions options = Loopback();
  options.grpc.handshake_deadline = kSoon;
  StartServer(options);
  TestSocket client(server_->port());
  ASSERT_TRUE(client.Send(kPreface));
  EXPECT_TRUE(client.IsClosedByPeer());
  EXPECT_TRUE(WaitUntil([this] { return server_->stats().open == 0; }));
}

TEST_F(ServerTest, ClientThatDoesNotAcknowledgeTheSettingsIsClosedAtTheDeadline) {
  PortServerOptions options = Loopback();
  options.grpc.handshake_deadline = kSoon;
  StartServer(options);
  TestSocket client(server_->port());
  ASSERT_TRUE(client.Send(std::string(kPreface) + kSettings + kPing));
  EXPECT_TRUE(client.IsClosedByPeer());
}

TEST_F(ServerTest, TlsHandshakeThatStopsIsClosedAtItsDeadlineForBothProtocols) {
  const TestCertificate certificate;
  PortServerOptions options = WithTls(certificate);
  options.grpc.handshake_deadline = kSoon;
  options.http.header_deadline = kSoon;
  StartServer(options);
  for (const char* alpn : {"h2", "http/1.1"}) {
    TestSocket socket(server_->port());
    ASSERT_TRUE(socket.Send(TestTlsClient(&socket, {alpn}).ClientHello()));
    EXPECT_TRUE(socket.IsClosedByPeer()) << alpn;
  }
  EXPECT_TRUE(WaitUntil([this] { return server_->stats().open == 0; }));
}

TEST_F(ServerTest, IdleClientMayPing) {
  constexpr int kPings = 10;  // other servers of gRPC close the connection at the third
  StartServer(Loopback());
  TestSocket client(server_->port());
  ASSERT_TRUE(client.Send(std::string(kPreface) + kSettings + kSettingsAck));
  std::string buffered;
  for (int i = 0; i < kPings; ++i) {
    ASSERT_TRUE(client.Send(kPing));
    ASSERT_TRUE(ReceiveFrame(client, kFramePing, buffered)) << "ping " << i;
  }
}

TEST_F(ServerTest, ClosedGrpcConnectionReleasesItsPlace) {
  StartServer(Loopback());
  auto channel = Connect(server_->port());
  EXPECT_TRUE(Call(channel, "/test/Echo", "").status.ok());
  EXPECT_EQ(server_->stats().open, 1);
  channel.reset();
  EXPECT_TRUE(WaitUntil([this] { return server_->stats().open == 0; }));
  TestSocket crashed(server_->port());
  ASSERT_TRUE(crashed.Send(std::string(kPreface) + kSettings));
  ASSERT_TRUE(WaitUntil([this] { return server_->stats().grpc == 2; }));
  crashed.Reset();
  EXPECT_TRUE(WaitUntil([this] { return server_->stats().open == 0; }));
}

TEST_F(ServerTest, MessageAtTheLimitIsAcceptedAndALargerOneRefused) {
  PortServerOptions options = Loopback();
  StartServer(options);
  grpc::ChannelArguments arguments;
  arguments.SetMaxReceiveMessageSize(-1);
  const auto channel = Connect(server_->port(), grpc::InsecureChannelCredentials(), arguments);
  const std::string at_limit(static_cast<std::size_t>(options.grpc.receive_bytes_max), 'm');
  EXPECT_TRUE(Call(channel, "/test/Echo", at_limit).status.ok());
  EXPECT_EQ(Call(channel, "/test/Echo", at_limit + "m").status.error_code(),
            grpc::StatusCode::RESOURCE_EXHAUSTED);
}

// grpc.health.v1: an empty request is for the whole server. Field 1 of the response is the status:
// 1 is SERVING, 2 is NOT_SERVING.
TEST_F(ServerTest, HealthFollowsSetServing) {
  StartServer(Loopback());
  const auto channel = Connect(server_->port());
  EXPECT_EQ(Call(channel, "/grpc.health.v1.Health/Check", "").response, "\x08\x02");
  server_->SetServing(true);
  EXPECT_EQ(Call(channel, "/grpc.health.v1.Health/Check", "").response, "\x08\x01");
}

// grpc.reflection.v1alpha: field 7 of the request lists the services.
TEST_F(ServerTest, ReflectionListsItself) {
  StartServer(Loopback());
  const CallResult call = Call(Connect(server_->port()),
                               "/grpc.reflection.v1alpha.ServerReflection/ServerReflectionInfo",
                               std::string("\x3a\0", 2));
  EXPECT_TRUE(call.status.ok()) << call.status.error_message();
  EXPECT_NE(call.response.find("grpc.reflection.v1alpha.ServerReflection"), std::string::npos);
}

TEST_F(ServerTest, OpenCallAndRequestFinishDuringTheDrain) {
  PortServerOptions options = Loopback();
  options.drain_deadline = absl::Hours(1);
  StartServer(options);
  const auto channel = Connect(server_->port());
  StartedCall call(channel, "/test/Hold", "last");
  TestSocket http(server_->port());
  ASSERT_TRUE(http.Send("GET /hold HTTP/1.1\r\nHost: h\r\n\r\n"));
  TestSocket idle(server_->port());
  ASSERT_TRUE(idle.Send("GET / HTTP/1.1\r\nHost: h\r\n\r\n"));
  EXPECT_EQ(ReceiveReply(idle).status, 200);
  ASSERT_TRUE(service_.WaitForHeld());
  ASSERT_TRUE(handler_.WaitForHeld());

  std::atomic<bool> is_stopped{false};
  std::thread stopping([&] {
    server_->Stop();
    is_stopped = true;
  });
  EXPECT_TRUE(idle.IsClosedByPeer());
  EXPECT_TRUE(WaitUntil([&] { return !TestSocket(server_->port()).is_connected(); }));
  EXPECT_FALSE(is_stopped);
  service_.Release();
  handler_.Release();
  const CallResult result = call.get();
  EXPECT_TRUE(result.status.ok()) << result.status.error_message();
  EXPECT_TRUE(result.response.ends_with(" last"));
  const HttpReply reply = ParseReply(http.ReceiveToEnd());
  EXPECT_EQ(reply.body, "released");
  EXPECT_NE(reply.header.find("Connection: close"), std::string::npos);
  stopping.join();
}

TEST_F(ServerTest, DrainDeadlineEndsCallsAndSends503) {
  PortServerOptions options = Loopback();
  options.drain_deadline = kSoon;
  StartServer(options);
  const auto channel = Connect(server_->port());
  StartedCall call(channel, "/test/Hold", "never");
  TestSocket http(server_->port());
  ASSERT_TRUE(http.Send("GET /hold HTTP/1.1\r\nHost: h\r\n\r\n"));
  ASSERT_TRUE(service_.WaitForHeld());
  ASSERT_TRUE(handler_.WaitForHeld());
  std::thread stopping([&] { server_->Stop(); });
  EXPECT_EQ(call.get().status.error_code(), grpc::StatusCode::UNAVAILABLE);
  EXPECT_EQ(ParseReply(http.ReceiveToEnd()).status, 503);
  EXPECT_TRUE(service_.WaitUntilOver());
  service_.Release();  // the server waits for the work
  stopping.join();
  handler_.Release();  // ignored after the stop
}

TEST_F(ServerTest, IdleGrpcConnectionDoesNotDelayAStop) {
  PortServerOptions options = Loopback();
  options.drain_deadline = absl::Hours(1);
  StartServer(options);
  const auto channel = Connect(server_->port());
  EXPECT_TRUE(Call(channel, "/test/Echo", "").status.ok());
  server_->Stop();
  EXPECT_FALSE(Call(channel, "/test/Echo", "").status.ok());
}

TEST_F(ServerTest, PortCanBeReusedAfterAStop) {
  StartServer(Loopback());
  const std::string address = server_->addresses().front();
  const auto channel = Connect(server_->port());
  for (int round = 0; round < 5; ++round) {
    EXPECT_TRUE(Call(channel, "/test/Echo", "").status.ok());
    TestSocket http(server_->port());
    ASSERT_TRUE(http.Send("GET / HTTP/1.1\r\nHost: h\r\n\r\n"));
    EXPECT_EQ(ReceiveReply(http).status, 200);
    server_->Stop();  // the server closes first, so its side is in TIME_WAIT
    server_.reset();
    PortServerOptions options;
    options.listen = {address};
    StartServer(options);
    channel->GetState(true);
    ASSERT_TRUE(channel->WaitForConnected(std::chrono::system_clock::now() + kTestTimeout));
  }
}

TEST_F(ServerTest, ServesSeveralAddressesAndIpv6) {
  PortServerOptions options = Loopback();
  options.listen = {"127.0.0.1:0", "[::1]:0"};
  if (!net::BindAndListen(*net::SocketAddress::Parse("[::1]:0")).ok()) {
    GTEST_SKIP() << "this machine has no IPv6 loopback";
  }
  StartServer(options);
  ASSERT_EQ(server_->addresses().size(), 2U);
  const std::uint16_t v6_port = net::SocketAddress::Parse(server_->addresses()[1])->Port();
  TestSocket v6(v6_port, TestSocket::Family::kIpv6);
  ASSERT_TRUE(v6.Send("GET / HTTP/1.1\r\nHost: h\r\n\r\n"));
  EXPECT_EQ(ReceiveReply(v6).body, v6.LocalAddress() + " cleartext");
  TestSocket v4(server_->port());
  ASSERT_TRUE(v4.Send("GET / HTTP/1.1\r\nHost: h\r\n\r\n"));
  EXPECT_EQ(ReceiveReply(v4).status, 200);
}

TEST_F(ServerTest, RemotePlainTextIsRefusedUnlessAllowed) {
  PortServerOptions options;
  options.listen = {"0.0.0.0:0"};
  const Status refused = StartFailure(options);
  EXPECT_EQ(refused.code(), absl::StatusCode::kFailedPrecondition);
  EXPECT_NE(Message(refused).find("0.0.0.0:0"), std::string_view::npos);
  options.is_remote_plaintext_allowed = true;
  StartServer(options);
  EXPECT_TRUE(Call(Connect(server_->port()), "/test/Echo", "").status.ok());
}

TEST_F(ServerTest, RemoteAddressWithTlsServesNoPlainText) {
  const TestCertificate certificate;
  PortServerOptions options = WithTls(certificate);
  options.listen = {"0.0.0.0:0"};
  StartServer(options);
  EXPECT_TRUE(Call(Connect(server_->port(), Trusting(certificate)), "/test/Echo", "").status.ok());
  TestSocket http(server_->port());
  ASSERT_TRUE(http.Send("GET / HTTP/1.1\r\nHost: h\r\n\r\n"));
  EXPECT_EQ(ParseReply(http.ReceiveToEnd()).status, 400);
  EXPECT_EQ(server_->stats().http1, 0);
}

TEST_F(ServerTest, StartErrorsNameTheirCause) {
  StartServer(Loopback());
  PortServerOptions options;
  options.listen = server_->addresses();
  const Status in_use = StartFailure(options);
  EXPECT_EQ(in_use.code(), absl::StatusCode::kAlreadyExists);
  EXPECT_NE(Message(in_use).find(server_->addresses().front()), std::string_view::npos);

  options.listen = {};
  EXPECT_EQ(StartFailure(options).code(), absl::StatusCode::kInvalidArgument);

  const TestCertificate certificate;
  const TestCertificate other;
  options = WithTls(certificate);
  options.tls->key_file = other.key_file();
  EXPECT_EQ(StartFailure(options).code(), absl::StatusCode::kInvalidArgument);
  options.tls->key_file = certificate.folder() + "/absent.pem";
  EXPECT_NE(Message(StartFailure(options)).find("absent.pem"), std::string_view::npos);
  options.tls->key_file = certificate.certificate_file();
  EXPECT_NE(Message(StartFailure(options)).find("key file"), std::string_view::npos);
}

}  // namespace
}  // namespace sluice::listener::server_test
