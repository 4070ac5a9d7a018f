// SPDX-License-Identifier: Apache-2.0
#pragma once

// The fields that the records of tasks, jobs and the history share. Any thread may call these pure
// functions.

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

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

template <typename Codec>
void Fields(Codec& c, FieldRef<Codec, core::PastAttempt> attempt) {
  c.Time(attempt.dispatch_time);
  c.TimeSince(attempt.dispatch_time, attempt.end_time);
  c.Int(attempt.http_status);
  c.Int(attempt.code);
}

enum class StoredText : std::uint8_t { kNone, kRepeated, kNew };

/// Stores `text`. If it equals `latest`, only a mark is stored. `latest` is the most recent earlier
/// text that was not null.
inline void TextFields(RecordEncoder& c, const core::SharedText& text, core::SharedText& latest) {
  if (text == nullptr) return c.AnyEnum(StoredText::kNone);
  if (core::AreEqual(text, latest)) return c.AnyEnum(StoredText::kRepeated);
  c.AnyEnum(StoredText::kNew);
  c.Bytes(*text);
  latest = text;
}

inline void TextFields(RecordDecoder& c, core::SharedText& text, core::SharedText& latest) {
  StoredText kind = StoredText::kNone;
  c.Enum(kind, StoredText::kNone, StoredText::kNew, "kind of text");
  if (kind == StoredText::kNew) {
    auto read = std::make_shared<std::string>();
    c.Bytes(*read);
    latest = std::move(read);
  }
  if (kind != StoredText::kNone) text = latest;
}

template <typename Codec>
void UrlAndErrorFields(Codec& c, FieldRef<Codec, std::vector<core::PastAttempt>> attempts) {
  core::SharedText url;
  core::SharedText error;
  for (auto& attempt : attempts) {
    TextFields(c, attempt.url, url);
    TextFields(c, attempt.error, error);
  }
}

}  // namespace sluice::engine
