// SPDX-License-Identifier: Apache-2.0
#pragma once

// The fields that the records of tasks and jobs share. Any thread may call these pure functions.

#include "core/tasks/model.h"
#include "engine/records/record_codec.h"

namespace sluice::engine {

template <typename Codec>
void Fields(Codec& c, FieldRef<Codec, core::Header> header) {
  c.Bytes(header.name);
  c.Bytes(header.value);
}

template <typename Codec>
void Fields(Codec& c, FieldRef<Codec, core::Token> token) {
  // The stored kind is the index of the alternative: 1 OAuth, 2 OIDC.
  static_assert(std::is_same_v<std::variant_alternative_t<1, core::Token>, core::OAuthToken> &&
                std::is_same_v<std::variant_alternative_t<2, core::Token>, core::OidcToken>);
  c.Alternative(token, "token kind");
  if (auto* oauth = std::get_if<core::OAuthToken>(&token)) {
    c.Bytes(oauth->service_account_email);
    c.Bytes(oauth->scope);
  } else if (auto* oidc = std::get_if<core::OidcToken>(&token)) {
    c.Bytes(oidc->service_account_email);
    c.Bytes(oidc->audience);
  }
}

template <typename Codec>
void Fields(Codec& c, FieldRef<Codec, core::AppEngineRouting> routing) {
  c.Bytes(routing.service);
  c.Bytes(routing.version);
  c.Bytes(routing.instance);
  c.Bytes(routing.host);
}

template <typename Codec>
void Fields(Codec& c, FieldRef<Codec, core::RetryConfig> retry) {
  c.Int(retry.max_attempts);
  c.Duration(retry.max_retry_duration);
  c.Duration(retry.min_backoff);
  c.Duration(retry.max_backoff);
  c.Int(retry.max_doublings);
}

template <typename Codec>
void Fields(Codec& c, FieldRef<Codec, core::KeptResponse> response) {
  c.Bytes(response.content_type);
  c.Bytes(response.location);
  c.Bytes(response.body);
}

template <typename Codec>
void Fields(Codec& c, FieldRef<Codec, core::TaskOrigin> origin) {
  c.Bytes(origin.task_id);
  c.Time(origin.create_time);
}

}  // namespace sluice::engine
