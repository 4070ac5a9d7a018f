// SPDX-License-Identifier: Apache-2.0
#include "sluice/workqueue/cloud_transport.h"

#include <utility>

#include "sluice/gcp/rest_client.h"

namespace sluice::workqueue {
namespace {

// A page of 1000 objects whose metadata is as large as it may be, and escaped.
constexpr std::size_t kResponseBytesMax = std::size_t{32} << 20;
// Short enough for a retry, on a new connection, before a lease or the retry budget runs out.
constexpr Duration kRequestDeadline = absl::Seconds(10);

}  // namespace

CloudTransport::CloudTransport(std::unique_ptr<gcp::RestClient> client)
    : client_(std::move(client)) {}
CloudTransport::~CloudTransport() = default;

StatusOr<std::unique_ptr<CloudTransport>> CloudTransport::Make(const std::string& emulator) {
  gcp::RestClientOptions options = gcp::StorageClientOptions(emulator);
  options.requests_max = kRequestsMax;
  options.deadline = kRequestDeadline;
  options.response_bytes_max = kResponseBytesMax;
  SLUICE_ASSIGN_OR_RETURN(std::unique_ptr<gcp::RestClient> client, gcp::RestClient::Make(options));
  return std::unique_ptr<CloudTransport>(new CloudTransport(std::move(client)));
}

StatusOr<HttpTransport::Response> CloudTransport::Send(const Request& request) {
  SLUICE_ASSIGN_OR_RETURN(gcp::RestClient::Response response,
                          client_->Send({.method = request.method,
                                         .target = request.target,
                                         .content_type = request.content_type,
                                         .body = request.body}));
  return Response{.status = response.status,
                  .date = std::move(response.date),
                  .body = std::move(response.body)};
}

}  // namespace sluice::workqueue
