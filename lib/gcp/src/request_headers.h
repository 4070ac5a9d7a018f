// SPDX-License-Identifier: Apache-2.0
#pragma once

// The headers of recent calls. Most clients call one method for few resources, and making a header
// costs more than the rest of a call.
//
// Threading: requires the lock of the caller.

#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "absl/container/flat_hash_map.h"
#include "net/client/grpc_request.h"
#include "sluice/gcp/method.h"

namespace sluice::gcp {

class RequestHeaders {
 public:
  /// The cache is cleared when it reaches this size.
  static constexpr std::size_t kHeadersMax = 256;

  /// `quota_project`: as ChannelPool::quota_project, which outlives this.
  explicit RequestHeaders(const std::string* quota_project) : quota_project_(quota_project) {}

  [[nodiscard]] std::shared_ptr<const net::GrpcRequestHeader> Of(const Method& method,
                                                                 std::string_view resource);

 private:
  struct Entry {
    std::string resource;
    std::shared_ptr<const net::GrpcRequestHeader> header;
  };
  /// Path and resource; they refer to the entry.
  using Key = std::pair<std::string_view, std::string_view>;

  const std::string* const quota_project_;
  absl::flat_hash_map<Key, std::unique_ptr<const Entry>> entries_;
};

}  // namespace sluice::gcp
