// SPDX-License-Identifier: Apache-2.0

// The channel over TLS.

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <fstream>
#include <future>
#include <string>

#include "net/client/grpc_channel.h"
#include "net/testing/channel_client.h"
#include "net/testing/connection_host.h"
#include "net/testing/loopback.h"
#include "net/testing/socket_client.h"
#include "net/testing/test_issuer.h"
#include "net/testing/test_server.h"
#include "net/tls_client_context.h"
#include "net/tls_server_context.h"

namespace sluice::net {
namespace {

using testing::ChannelClient;
using ::testing::HasSubstr;
using testing::Outcome;
using testing::TestIdentity;
using testing::TestIssuer;

class GrpcChannelTlsTest : public ::testing::Test {
 protected:
  // Trusts the test's issuer.
  GrpcChannelOptions Options(const ClientCertificate& own = {}) {
    const std::string roots = folder_.folder() + "/roots.pem";
    std::ofstream(roots) << issuer_.certificate_pem();
    const auto context = TlsClientContext::Make(roots, own);
    SLUICE_CHECK(context.ok(), Message(context.status()));
    GrpcChannelOptions options;
    options.secure = TlsClientContext::ConnectWith(*context, "h2");
    return options;
  }

  // The outcome of a call to a server with this certificate, which trusts the test's issuer.
  Outcome CallServerWith(const TestIdentity& identity, const ClientCertificate& own = {}) {
    const auto context = TlsServerContext::Make(identity.certificate_pem, identity.key_pem,
                                                issuer_.certificate_pem());
    SLUICE_CHECK(context.ok(), Message(context.status()));
    testing::TestServer server;
    server.Start();
    const testing::Listening listening = testing::ListenOnLoopback();
    ChannelClient client(listening.port, Options(own));
    std::future<Outcome> call = client.Start({"/test/Echo"}, "secret");
    server.server().Serve({(*context)->Accept(testing::Accept(listening))});
    return call.get();
  }

  const TestIssuer issuer_;
  const testing::TestCertificate folder_;
};

TEST_F(GrpcChannelTlsTest, CallsAreEncrypted) {
  const Outcome outcome = CallServerWith(issuer_.Issue());
  EXPECT_EQ(outcome.status.code, absl::StatusCode::kOk) << outcome.status.message;
  EXPECT_EQ(outcome.response, "secret");
}

TEST_F(GrpcChannelTlsTest, ACertificateThatIsNotTheServersIsNamed) {
  for (const TestIdentity& identity :
       {issuer_.Issue("DNS:other.test"), issuer_.Issue("IP:127.0.0.1", -60),
        TestIssuer("Unknown issuer").Issue()}) {
    const Outcome outcome = CallServerWith(identity);
    EXPECT_EQ(outcome.status.code, absl::StatusCode::kUnavailable);
    EXPECT_THAT(outcome.status.message, HasSubstr("no connection to 127.0.0.1:"));
    EXPECT_THAT(outcome.status.message, HasSubstr("certificate"));
  }
}

TEST_F(GrpcChannelTlsTest, ARefusedClientCertificateIsNamed) {
  const auto error_with = [this](const TestIdentity& identity) {
    const ClientCertificate own{folder_.folder() + "/own.pem", folder_.folder() + "/own.key"};
    std::ofstream(own.certificate_file) << identity.certificate_pem;
    std::ofstream(own.key_file) << identity.key_pem;
    return CallServerWith(issuer_.Issue(), own).status.message;
  };
  EXPECT_THAT(error_with(issuer_.Issue("DNS:worker", -60)),
              HasSubstr("refused the client certificate: certificate expired"));
  EXPECT_THAT(error_with(TestIssuer("Unknown issuer").Issue()),
              HasSubstr("refused the client certificate: unknown CA"));
}

TEST_F(GrpcChannelTlsTest, AServerWithoutTlsIsNamed) {
  testing::TestServer server;
  server.Start();
  const Outcome outcome = ChannelClient(server.port(), Options()).Call("/test/Echo", "");
  EXPECT_EQ(outcome.status.code, absl::StatusCode::kUnavailable);
  EXPECT_THAT(outcome.status.message, HasSubstr("does not speak TLS"));
}

}  // namespace
}  // namespace sluice::net
