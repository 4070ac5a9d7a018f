// SPDX-License-Identifier: Apache-2.0
#pragma once

// The HTTP transport for a CloudStore. It connects to Google's service with application default
// credentials, or to an emulator without credentials.
//
// Threading: any thread may send. At most kRequestsMax requests are in flight at a time, and
// further requests wait.
// Failure: errors are as described for HttpTransport::Send.

#include <cstddef>
#include <memory>
#include <string>

#include "sluice/workqueue/cloud_store.h"

namespace sluice::gcp {
class RestClient;
}  // namespace sluice::gcp

namespace sluice::workqueue {

class CloudTransport final : public HttpTransport {
 public:
  static constexpr std::size_t kRequestsMax = 64;

  /// Creates a transport. To use Google's service, leave `emulator` empty. To use an emulator, pass
  /// the value of STORAGE_EMULATOR_HOST, which is either `host:port` or a URL whose path is
  /// ignored.
  /// Errors: any error from gcp::RestClient::Make.
  static StatusOr<std::unique_ptr<CloudTransport>> Make(const std::string& emulator);

  ~CloudTransport() override;

  StatusOr<Response> Send(const Request& request) override;

 private:
  explicit CloudTransport(std::unique_ptr<gcp::RestClient> client);

  const std::unique_ptr<gcp::RestClient> client_;
};

}  // namespace sluice::workqueue
