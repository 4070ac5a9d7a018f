// SPDX-License-Identifier: Apache-2.0
#pragma once

// Finds credentials for AWS where its own tools do, in this order: variables, a web identity (EKS),
// the shared credentials file, the role of a container (ECS, EKS Pod Identity), and the role of an
// EC2 instance. They are fetched again after five minutes, which is before temporary ones expire.
//
// Threading: any thread; calls block. Failure: UNAVAILABLE if a source is overloaded, or does not
// respond although it is known to exist; otherwise PERMISSION_DENIED.

#include <functional>
#include <string>
#include <utility>

#include "server/backup/bucket.h"
#include "server/http_fetch.h"
#include "sluice/env/monotonic_clock.h"
#include "sluice/env/mutex.h"

namespace sluice::server {

struct AwsKeys {
  std::string id;
  std::string secret;
  std::string session_token = {};
};

class AwsCredentials {
 public:
  using Send = std::function<StatusOr<FetchResponse>(const FetchRequest&)>;

  AwsCredentials(Variables variables, env::FileSystem& files, Send send = Fetch)
      : variables_(std::move(variables)), files_(files), send_(std::move(send)) {}

  StatusOr<AwsKeys> Get();
  /// The service has refused the keys.
  void Forget();

 private:
  StatusOr<AwsKeys> Find(bool had_keys) const;
  StatusOr<AwsKeys> OfWebIdentity() const;
  /// Returns no id if the file has no such profile.
  [[nodiscard]] AwsKeys OfProfile() const;
  StatusOr<AwsKeys> OfContainer() const;
  StatusOr<AwsKeys> OfInstance(bool had_keys) const;
  /// If the source `may_be_absent`, the lack of a response is not a transient error.
  StatusOr<std::string> Call(FetchRequest request, std::string_view source,
                             bool may_be_absent = false) const;
  StatusOr<std::string> ReadToken(const char* variable) const;

  const Variables variables_;
  env::FileSystem& files_;
  const Send send_;
  env::Mutex mutex_;
  AwsKeys keys_ ABSL_GUARDED_BY(mutex_);
  env::MonotonicTime renew_at_ ABSL_GUARDED_BY(mutex_);
};

/// The value of AWS_REGION or AWS_DEFAULT_REGION, or an empty string.
[[nodiscard]] std::string AwsRegion(const Variables& variables);
/// The value of the service's own variable or of AWS_ENDPOINT_URL, without a slash at its end.
[[nodiscard]] std::string AwsEndpoint(const Variables& variables, const char* of_service);
[[nodiscard]] inline const char* AwsDomain(std::string_view region) {
  return region.starts_with("cn-") ? "amazonaws.com.cn" : "amazonaws.com";
}

}  // namespace sluice::server
