// SPDX-License-Identifier: Apache-2.0
#include "service_connection.h"

#include <cstdint>
#include <utility>

#include "credentials/default_credentials.h"
#include "credentials/identified_client.h"
#include "net/client/grpc_request.h"
#include "net/client/http_url.h"
#include "net/tls_client_context.h"

namespace sluice::gcp {
namespace {

// Google's service ends a stream that was silent for a minute or more.
constexpr Duration kSilenceMax = absl::Seconds(30);
// A stream receives between half a window and a whole one in each round trip, and a paused stream
// holds up to one window unread. Servers have many channels, so theirs keep the smaller default.
constexpr std::int32_t kClientStreamWindowBytes = 8 << 20;
constexpr std::int32_t kClientConnectionWindowBytes = 16 << 20;

}  // namespace

ServiceConnection::ServiceConnection(std::shared_ptr<net::LoopThread> thread)
    : thread_(std::move(thread)) {}

ServiceConnection::~ServiceConnection() = default;

StatusOr<std::unique_ptr<ServiceConnection>> ServiceConnection::Make(
    const ServiceAddress& address) {
  SLUICE_ASSIGN_OR_RETURN(std::shared_ptr<net::LoopThread> thread, net::LoopThread::Start());
  std::unique_ptr<ServiceConnection> connection(new ServiceConnection(std::move(thread)));
  net::GrpcChannelOptions& options = connection->options_;
  options.target = address.target;
  options.host.proxy = net::ProxySettings::FromEnvironment(VariableOfProcess);
  options.ping_after = kSilenceMax;
  options.http2.stream_window_bytes = kClientStreamWindowBytes;
  options.http2.connection_window_bytes = kClientConnectionWindowBytes;
  const Credentials& credentials = address.credentials;
  if (credentials.kind == Credentials::Kind::kPlaintext) {
    // Without TLS, a token must not leave this machine.
    if (credentials.identity.token_file.empty() || !net::IsLoopbackTarget(address.target))
      return connection;
    Credentials of_file = credentials;
    of_file.kind = Credentials::Kind::kTls;  // the kind that takes its token from the file
    SLUICE_ASSIGN_OR_RETURN(connection->tokens_,
                            IdentifiedClient::Make(connection->thread_, nullptr, of_file, {}));
    options.credentials = connection->tokens_->identity();
    return connection;
  }

  SLUICE_ASSIGN_OR_RETURN(const std::shared_ptr<const net::TlsClientContext> tls,
                          net::TlsClientContext::Make(credentials.tls_root_file,
                                                      {credentials.identity.certificate_file,
                                                       credentials.identity.certificate_key_file}));
  options.secure = net::TlsClientContext::ConnectWith(tls, "h2");
  SLUICE_ASSIGN_OR_RETURN(
      connection->tokens_,
      IdentifiedClient::Make(connection->thread_,
                             net::TlsClientContext::ConnectWith(tls, "http/1.1"), credentials, {}));
  options.credentials = connection->tokens_->identity();
  // Otherwise each call would fail with INVALID_ARGUMENT, as if its request were at fault.
  const net::GrpcRequestHeader billing("/", {{"x-goog-user-project", connection->quota_project()}});
  if (!billing.status().ok()) {
    return InvalidArgument("the quota project has a control character or surrounding whitespace");
  }
  return connection;
}

const std::string& ServiceConnection::quota_project() const {
  static const std::string none;
  return options_.credentials == nullptr ? none : tokens_->identity()->quota_project();
}

std::unique_ptr<net::GrpcChannel> ServiceConnection::MakeChannel(
    std::size_t connections_max) const {
  net::GrpcChannelOptions options = options_;
  options.connections_max = connections_max;
  return std::make_unique<net::GrpcChannel>(thread_, std::move(options));
}

}  // namespace sluice::gcp
