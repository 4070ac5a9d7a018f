// SPDX-License-Identifier: Apache-2.0
#pragma once

// The method, metadata and timeout of a client's gRPC call.
//
// Threading: values; a header may be shared by calls of any threads.

#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "net/http.h"
#include "sluice/status.h"
#include "sluice/time.h"

namespace sluice::net {

/// The path and metadata of a method's calls. Validated once, so that many calls can share it.
class GrpcRequestHeader {
 public:
  /// `path`: `/google.pubsub.v1.Publisher/Publish`. Metadata names are lower case; the values of
  /// "-bin" names are already encoded (EncodeBinaryField).
  explicit GrpcRequestHeader(std::string path, std::vector<HttpHeader> metadata = {});

  [[nodiscard]] const std::string& path() const { return path_; }
  [[nodiscard]] const std::vector<HttpHeader>& metadata() const { return metadata_; }
  /// INVALID_ARGUMENT if it is not valid in HTTP/2. Servers would reset such a call without a
  /// reason.
  [[nodiscard]] const Status& status() const { return status_; }

 private:
  const std::string path_;
  const std::vector<HttpHeader> metadata_;
  const Status status_;
};

struct GrpcRequest {
  // NOLINTNEXTLINE(google-explicit-constructor): a path is a request
  GrpcRequest(std::string path, Duration call_timeout = absl::InfiniteDuration(),
              std::vector<HttpHeader> metadata = {})
      : header(std::make_shared<const GrpcRequestHeader>(std::move(path), std::move(metadata))),
        timeout(call_timeout) {}
  GrpcRequest(std::shared_ptr<const GrpcRequestHeader> shared_header, Duration call_timeout)
      : header(std::move(shared_header)), timeout(call_timeout) {}

  std::shared_ptr<const GrpcRequestHeader> header;
  Duration timeout;
};

}  // namespace sluice::net
