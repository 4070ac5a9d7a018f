// SPDX-License-Identifier: Apache-2.0
#include "sluice/gcp/rest_client.h"

#include <chrono>
#include <functional>
#include <future>
#include <utility>

#include "base/server_address.h"
#include "credentials/identified_client.h"
#include "net/client/http_client.h"
#include "net/client/loop_thread.h"
#include "net/tls_client_context.h"

namespace sluice::gcp {
namespace {

constexpr int kUnauthorized = 401;
constexpr std::chrono::milliseconds kCancellationPollInterval{50};

using IsCancelled = std::function<bool()>;

/// Waits for the result of a call with a callback. The callback keeps the promise, since this
/// thread may continue before set_value has returned.
template <typename Result, typename Call>
StatusOr<Result> Await(const IsCancelled& is_cancelled, const Call& call) {
  const auto promise = std::make_shared<std::promise<StatusOr<Result>>>();
  call([promise](StatusOr<Result> result) { promise->set_value(std::move(result)); });
  std::future<StatusOr<Result>> result = promise->get_future();
  while (is_cancelled && result.wait_for(kCancellationPollInterval) != std::future_status::ready) {
    if (is_cancelled()) return absl::CancelledError("the request was cancelled");
  }
  return result.get();
}

/// `head` has no body, so that a large body is not kept twice while the request waits.
StatusOr<net::HttpClientResponse> SendOnce(const IdentifiedClient& client,
                                           const net::HttpClientRequest& head,
                                           const RestClient::Request& request) {
  return Await<net::HttpClientResponse>(request.is_cancelled, [&](auto done) {
    // The job has a copy of the request, because a cancelled caller does not wait for it.
    net::HttpClientRequest whole = head;
    whole.body = request.body;
    client.loop()->Post([&client, whole = std::move(whole), done = std::move(done)]() mutable {
      client.http().Send(whole, std::move(done));
    });
  });
}

StatusOr<net::HttpClientResponse> SendIdentified(const IdentifiedClient& client,
                                                 net::HttpClientRequest head,
                                                 const RestClient::Request& request) {
  GoogleCredentials* const identity = client.identity().get();
  if (identity == nullptr) return SendOnce(client, head, request);
  if (!identity->quota_project().empty()) {
    head.headers.push_back({"x-goog-user-project", identity->quota_project()});
  }
  const auto authorization = [&] {
    return Await<std::string>(request.is_cancelled,
                              [&](auto done) { identity->Get(head.url, std::move(done)); });
  };
  SLUICE_ASSIGN_OR_RETURN(const std::string token, authorization());
  head.headers.push_back({"Authorization", token});
  StatusOr<net::HttpClientResponse> response = SendOnce(client, head, request);
  if (!response.ok() || response->status != kUnauthorized) return response;
  // The service may have revoked a token before its expiry.
  identity->Reject(token);
  SLUICE_ASSIGN_OR_RETURN(head.headers.back().value, authorization());
  return SendOnce(client, head, request);
}

}  // namespace

RestClient::RestClient(const RestClientOptions& options, std::unique_ptr<IdentifiedClient> client)
    : origin_(options.origin),
      client_(std::move(client)),
      free_(static_cast<std::ptrdiff_t>(options.requests_max)) {}

RestClient::~RestClient() = default;

StatusOr<std::unique_ptr<RestClient>> RestClient::Make(const RestClientOptions& options) {
  SLUICE_RETURN_IF_ERROR(net::HttpUrl::Parse(options.origin).status());
  net::MakeSecureStream secure;
  if (options.credentials.kind != Credentials::Kind::kPlaintext) {
    SLUICE_ASSIGN_OR_RETURN(
        auto tls, net::TlsClientContext::Make(options.credentials.tls_root_file,
                                              {options.credentials.identity.certificate_file,
                                               options.credentials.identity.certificate_key_file}));
    secure = net::TlsClientContext::ConnectWith(std::move(tls), "http/1.1");
  }
  SLUICE_ASSIGN_OR_RETURN(std::shared_ptr<net::LoopThread> thread, net::LoopThread::Start());
  const net::HttpClientOptions http{.response = {.body_bytes_max = options.response_bytes_max},
                                    .deadline = options.deadline,
                                    .exchanges_max = options.requests_max + 1,  // for the token
                                    .idle_connections_max = options.requests_max};
  SLUICE_ASSIGN_OR_RETURN(
      std::unique_ptr<IdentifiedClient> client,
      IdentifiedClient::Make(std::move(thread), std::move(secure), options.credentials, http));
  return std::unique_ptr<RestClient>(new RestClient(options, std::move(client)));
}

StatusOr<RestClient::Response> RestClient::Send(const Request& request) {
  net::HttpClientRequest http{.method = request.method,
                              .url = origin_ + request.target,
                              .extra_time = request.extra_time,
                              .stall_max = request.stall_max};
  if (!request.content_type.empty()) http.headers.push_back({"Content-Type", request.content_type});
  free_.acquire();
  const StatusOr<net::HttpClientResponse> response =
      SendIdentified(*client_, std::move(http), request);
  free_.release();
  if (!response.ok()) return response.status();
  return Response{.status = response->status,
                  .date = std::string(response->FindHeader("date")),
                  .body = response->body};
}

void RestClient::CloseIdleConnections() {
  client_->loop()->Post([client = client_.get()] { client->http().CloseIdleConnections(); });
}

RestClientOptions StorageClientOptions(const std::string& emulator) {
  using Kind = Credentials::Kind;
  if (emulator.empty())
    return {"https://storage.googleapis.com", {.kind = Kind::kApplicationDefault}};
  // A ServerAddress could have no path, and needs a port.
  const std::size_t scheme = emulator.find("://");
  const std::size_t host = scheme == std::string::npos ? 0 : scheme + 3;
  return {(host == 0 ? "http://" : "") + emulator.substr(0, emulator.find('/', host)),
          {.kind = SchemeOf(emulator) == UrlScheme::kHttps ? Kind::kTls : Kind::kPlaintext}};
}

}  // namespace sluice::gcp
