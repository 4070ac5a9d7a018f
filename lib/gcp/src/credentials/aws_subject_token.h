// SPDX-License-Identifier: Apache-2.0
#pragma once

// The token of a workload on AWS: a signed request for the method GetCallerIdentity, which Google's
// Security Token Service sends to AWS to learn who has signed it. Region and keys come from the
// variables of AWS, or from the metadata server of the instance.
//
// Threading: the thread of the HTTP client's loop.

#include <memory>
#include <nlohmann/json.hpp>
#include <string>
#include <utility>

#include "base/aws_signature.h"
#include "net/client/http_url.h"
#include "provider_context.h"
#include "sluice/status.h"
#include "subject_token.h"

namespace sluice::gcp {

/// Whether keys may be requested there: an instance metadata server, or a server of this machine.
[[nodiscard]] bool IsAwsMetadataServer(const net::HttpUrl& url);

class AwsSubjectToken final : public SubjectTokenSource {
 public:
  /// `account`: a credentials file with the field `credential_source.environment_id`. Errors:
  /// INVALID_ARGUMENT, also for other versions than `aws1`.
  static StatusOr<std::unique_ptr<SubjectTokenSource>> Make(const nlohmann::json& account,
                                                            const ProviderContext& context);

  void Fetch(Done done) override;

 private:
  struct Settings {
    std::string audience;
    std::string identity_url;       // with {region}
    std::string session_token_url;  // of the metadata server; empty: it needs none (IMDSv1)
    std::string region_url;
    std::string role_url;
    std::string region;  // of the variables; may be empty
    AwsKeys keys;        // of the variables; may be empty
    net::HttpClient* http = nullptr;
    const env::Clock* clock = nullptr;
  };
  class Search;

  explicit AwsSubjectToken(Settings settings)
      : settings_(std::make_shared<const Settings>(std::move(settings))) {}

  const std::shared_ptr<const Settings> settings_;  // shared with requests in flight
};

}  // namespace sluice::gcp
