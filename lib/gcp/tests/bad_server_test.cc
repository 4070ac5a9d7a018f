// SPDX-License-Identifier: Apache-2.0

// Services that respond slowly, partially or with garbage, and those whose certificate or clock
// does not fit: each call ends, and its status names the cause.

#include <gmock/gmock.h>
#include <google/cloud/tasks/v2/cloudtasks.pb.h>
#include <gtest/gtest.h>

#include <cstdint>
#include <filesystem>
#include <fstream>
#include <future>
#include <memory>
#include <string>

#include "net/testing/raw_server.h"
#include "net/testing/test_issuer.h"
#include "net/testing/test_server.h"
#include "sluice/gcp/unary_client.h"

namespace sluice::gcp::bad_server_test {
namespace {

using net::testing::RawConnection;
using net::testing::RawServer;
using ::testing::AllOf;
using ::testing::HasSubstr;
using ::testing::StartsWith;

constexpr const char* kQueue = "projects/p/locations/l/queues/q";
constexpr Duration kBadServerTimeout = absl::Seconds(30);

Status CreateTask(UnaryClient& client, Duration timeout) {
  google::cloud::tasks::v2::CreateTaskRequest request;
  request.set_parent(kQueue);
  std::promise<Status> outcome;
  client.Send(kCreateTask, kQueue, request, timeout,
              [&](Status status) { outcome.set_value(std::move(status)); });
  return outcome.get_future().get();
}

std::shared_ptr<ChannelPool> MakePool(int port, const Credentials& credentials = {}) {
  return *ChannelPool::Make({fmt::format("127.0.0.1:{}", port), credentials}, 1);
}

/// What a task comes to there.
Status CreateTaskAt(int port, const Credentials& credentials,
                    Duration timeout = kBadServerTimeout) {
  UnaryClient client(MakePool(port, credentials));
  return CreateTask(client, timeout);
}

/// The same for a service that serves each connection like this.
Status CreateTaskAt(const RawServer::Serve& serve, Duration timeout = kBadServerTimeout) {
  const RawServer server(serve);
  return CreateTaskAt(server.port(), {}, timeout);
}

void WaitForEnd(RawConnection& connection) {
  while (!connection.ReadSome().empty()) {
  }
}

TEST(BadServer, OneThatNeverRespondsTimesOut) {
  const Status unheard = CreateTaskAt(WaitForEnd, absl::Milliseconds(50));
  EXPECT_TRUE(absl::IsDeadlineExceeded(unheard));
  EXPECT_THAT(Message(unheard), AllOf(HasSubstr("127.0.0.1:"), HasSubstr("for a connection")));

  const RawServer responds_once([](RawConnection& connection) {
    connection.Begin();
    connection.Respond(connection.ReadRequest(), "");
    WaitForEnd(connection);
  });
  UnaryClient client(MakePool(responds_once.port()));
  EXPECT_EQ(CreateTask(client, kBadServerTimeout), Status());
  const Status timed_out = CreateTask(client, absl::Milliseconds(50));
  EXPECT_TRUE(absl::IsDeadlineExceeded(timed_out));
  EXPECT_THAT(Message(timed_out), HasSubstr("the server did not respond"));
}

TEST(BadServer, APartialResponseIsAnError) {
  const Status status = CreateTaskAt([](RawConnection& connection) {
    connection.Begin();
    const std::int32_t stream = connection.ReadRequest();
    connection.SendHeader(stream, {{":status", "200"}, {"content-type", "application/grpc"}},
                          false);
    connection.WriteFrame(NGHTTP2_DATA, NGHTTP2_FLAG_NONE, stream,
                          std::string("\0\0\0\0\x09half", 9));
  });
  EXPECT_TRUE(absl::IsUnavailable(status));
  EXPECT_THAT(Message(status),
              AllOf(StartsWith("the connection to 127.0.0.1:"), HasSubstr("lost")));
}

TEST(BadServer, GarbageIsNamed) {
  const Status status = CreateTaskAt([](RawConnection& connection) {
    connection.Write("SSH-2.0-OpenSSH_9.2\r\n");
    WaitForEnd(connection);
  });
  EXPECT_TRUE(absl::IsUnavailable(status));
  EXPECT_THAT(Message(status), HasSubstr("does not speak HTTP/2"));
}

TEST(BadServer, AClockThatIsOffIsNamedWhereATokenIsRefused) {
  const Status status = CreateTaskAt([](RawConnection& connection) {
    connection.Begin();
    connection.SendHeader(connection.ReadRequest(),
                          {{":status", "200"},
                           {"content-type", "application/grpc"},
                           {"date", "Sun, 06 Nov 1994 08:49:37 GMT"},
                           {"grpc-status", "16"},
                           {"grpc-message", "invalid credentials"}},
                          true);
    WaitForEnd(connection);
  });
  EXPECT_TRUE(absl::IsUnauthenticated(status));
  EXPECT_THAT(Message(status), AllOf(StartsWith("invalid credentials; this machine's clock is "),
                                     HasSubstr("ahead of the server's")));
}

TEST(BadServer, ACertificateThatDoesNotFitIsNamed) {
  const net::testing::TestIssuer issuer;
  const std::string roots = ::testing::TempDir() + "/bad_server_roots.pem";
  std::ofstream(roots) << issuer.certificate_pem();
  const auto outcome = [&](const net::testing::TestIdentity& identity) {
    net::testing::TestServer server;
    server.Encrypt(*net::TlsServerContext::Make(identity.certificate_pem, identity.key_pem));
    server.Start();
    const Status status = CreateTaskAt(
        server.port(), {.kind = Credentials::Kind::kTls, .key_file = {}, .tls_root_file = roots});
    EXPECT_TRUE(absl::IsUnavailable(status));
    return std::string(Message(status));
  };
  EXPECT_THAT(outcome(issuer.Issue("DNS:other.test")), HasSubstr("not valid for 127.0.0.1"));
  EXPECT_THAT(outcome(issuer.Issue("IP:127.0.0.1", -60)),
              HasSubstr("has expired; this machine's clock says"));
  EXPECT_THAT(outcome(net::testing::TestIssuer("stranger").Issue()), HasSubstr("unknown issuer"));
  std::filesystem::remove(roots);
}

}  // namespace
}  // namespace sluice::gcp::bad_server_test
