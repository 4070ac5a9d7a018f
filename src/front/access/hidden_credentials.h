// SPDX-License-Identifier: Apache-2.0
#pragma once

// Hides the credentials in a queue, job or subscription of Google's APIs, for a caller who may not
// update that resource (CallFlow::MayReadCredentials).
//
// Pure functions; any thread.

#include <string>

#include "base/redact.h"

namespace sluice::front {
namespace internal {

inline void HideInUrl(std::string* url) { *url = HideCredentialsInUrl(*url); }

/// The audience of a token is often the URL of its target.
template <typename Target>
void HideInAudience(Target* target) {
  if (target->has_oidc_token()) HideInUrl(target->mutable_oidc_token()->mutable_audience());
}

template <typename Target>
void HideInHeaders(Target* target) {
  for (auto& header : *target->mutable_headers()) {
    if (IsCredentialHeader(header.first)) header.second = kHidden;
  }
}

}  // namespace internal

template <typename Queue>
void HideCredentialsOfQueue(Queue* queue) {
  if (!queue->has_http_target()) return;
  auto* const target = queue->mutable_http_target();
  for (auto& each : *target->mutable_header_overrides()) {
    if (IsCredentialHeader(each.header().key()))
      each.mutable_header()->set_value(std::string(kHidden));
  }
  internal::HideInAudience(target);
  if (target->uri_override().has_path_override())
    internal::HideInUrl(target->mutable_uri_override()->mutable_path_override()->mutable_path());
  if (target->uri_override().has_query_override()) {
    auto* const query = target->mutable_uri_override()->mutable_query_override();
    query->set_query_params(HideCredentialsInUrl("?" + query->query_params()).substr(1));
  }
}

template <typename Job>
void HideCredentialsOfJob(Job* job) {
  if (job->has_http_target()) {
    internal::HideInUrl(job->mutable_http_target()->mutable_uri());
    internal::HideInHeaders(job->mutable_http_target());
    internal::HideInAudience(job->mutable_http_target());
  } else if (job->has_app_engine_http_target()) {
    internal::HideInUrl(job->mutable_app_engine_http_target()->mutable_relative_uri());
    internal::HideInHeaders(job->mutable_app_engine_http_target());
  }
}

template <typename Subscription>
void HideCredentialsOfSubscription(Subscription* subscription) {
  if (!subscription->has_push_config()) return;
  internal::HideInUrl(subscription->mutable_push_config()->mutable_push_endpoint());
  internal::HideInAudience(subscription->mutable_push_config());
}

}  // namespace sluice::front
