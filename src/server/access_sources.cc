// SPDX-License-Identifier: Apache-2.0
#include "server/access_sources.h"

#include <algorithm>
#include <cstddef>
#include <utility>

#include "base/text_digest.h"
#include "env/text_file.h"
#include "server/http_fetch.h"

namespace sluice::server {
namespace {

constexpr Duration kPollInterval = absl::Seconds(1);
constexpr Duration kUrlInterval = absl::Hours(1);
/// After an error or a token with an unknown key.
constexpr Duration kUrlRetryInterval = absl::Minutes(1);
/// So that keys do not expire because of a single failed download.
constexpr int kReadsPerMaxAge = 4;
constexpr Duration kDownloadTimeout = absl::Seconds(10);

/// Aborts when `reader` stops. Errors: NOT_FOUND for the statuses 404 and 410, else UNAVAILABLE.
StatusOr<std::string> Download(const std::string& url, std::size_t bytes_max,
                               const env::ThreadPool& reader) {
  FetchRequest request;
  request.url = url;
  request.response_bytes_max = bytes_max;
  request.timeout = kDownloadTimeout;
  request.is_cancelled = [&reader] { return reader.is_stopping(); };
  StatusOr<FetchResponse> response = Fetch(request);
  if (!response.ok()) return Unavailable("{}", Message(response.status()));
  const long status = response->http_status;
  if (status == 404 || status == 410) return NotFound("HTTP {}", status);
  if (status != 200) return Unavailable("HTTP {}", status);
  return std::move(response->body);
}

Status AtSource(const std::string& location, const Status& status) {
  return WithPrefix(location, status);
}

}  // namespace

AccessSources::AccessSources(const config::AccessOptions& options,
                             access::Authenticator* authenticator, const env::Clock* clock,
                             env::FileSystem* files, telemetry::Logger* log)
    : keys_max_age_(options.keys_max_age),
      authenticator_(*authenticator),
      clock_(*clock),
      files_(*files),
      log_(*log) {
  if (!options.tokens.empty()) sources_.push_back({"", options.tokens});
  for (const std::string& entry : options.issuers) {
    const StatusOr<config::IssuerKeys> keys = config::ParseIssuerKeys(entry);
    SLUICE_CHECK(keys.ok(), "the option was checked when it was set");
    sources_.push_back({keys->issuer, keys->keys, keys->is_url()});
  }
}

Status AccessSources::ReadFiles() {
  for (Source& source : sources_) {
    const Status status = source.is_url ? absl::OkStatus() : Read(&source);
    if (status.ok()) continue;
    if (!source.is_blank) return InvalidArgument("{}", Message(status));
    log_.Warn("access_source_empty",
              {{"source", source.location},
               {"effect", "tokens of its issuer are refused until the file has keys"}});
    source.last_error = Message(status);
    source.is_missing = true;
  }
  return absl::OkStatus();
}

Status AccessSources::Load() {
  SLUICE_RETURN_IF_ERROR(ReadFiles());
  if (std::ranges::any_of(sources_, &Source::is_url)) Refresh();
  Watch();
  return absl::OkStatus();
}

void AccessSources::Watch() {
  reader_.PostAfter(kPollInterval, [this] {
    RefreshAll(/*is_forced=*/false);
    Watch();
  });
}

void AccessSources::Refresh() {
  reader_.Post([this] { RefreshAll(/*is_forced=*/true); });
}

void AccessSources::RefreshAll(bool is_forced) {
  const bool is_key_wanted = authenticator_.TakeUnknownKey();
  for (Source& source : sources_) {
    if (reader_.is_stopping()) return;
    source.is_key_wanted |= is_key_wanted;
    if (is_forced || IsDue(source)) Reload(&source, is_forced);
    ExpireIfStale(&source);
  }
  has_failed_ =
      std::ranges::any_of(sources_, [](const Source& each) { return !each.last_error.empty(); });
}

bool AccessSources::IsDue(const Source& source) const {
  if (!source.is_url) return true;
  const bool is_urgent = source.is_key_wanted || !source.last_error.empty();
  const Duration interval =
      std::min(is_urgent ? kUrlRetryInterval : kUrlInterval, keys_max_age_ / kReadsPerMaxAge);
  return clock_.Read().passed - source.tried_at >= interval;
}

void AccessSources::Reload(Source* source, bool is_forced) {
  source->is_key_wanted = false;
  if (source->is_url) authenticator_.BeginFetch(source->issuer);
  const Status status = Read(source);
  if (reader_.is_stopping()) return;  // the download was aborted
  const bool was_missing = std::exchange(source->is_missing, absl::IsNotFound(status));
  // A file may be missing for a moment while an editor or a script replaces it.
  if (source->is_missing && !was_missing && !source->is_url && !is_forced) return;
  std::string error = status.ok() ? std::string() : std::string(Message(status));
  if (!error.empty() && error != source->last_error) {
    log_.Error("access_source_refused", {{"source", source->location}, {"reason", error}});
  }
  source->last_error = std::move(error);
  if (source->is_missing) Revoke(source);
  if (source->is_url && (status.ok() || source->is_missing))
    authenticator_.EndFetch(source->issuer);
}

void AccessSources::Revoke(Source* source) {
  if (source->text.empty() && !source->has_expired) return;
  if (source->issuer.empty()) {
    authenticator_.SetTokens({});
    tokens_digest_ = 0;
  } else {
    authenticator_.SetKeys(source->issuer, access::KeySet::Revoked());
  }
  source->text.clear();
  source->has_expired = false;
  log_.Error("access_source_revoked", {{"source", source->location}});
}

void AccessSources::ExpireIfStale(Source* source) {
  const bool has_stale_keys =
      !source->issuer.empty() && !source->text.empty() && !source->last_error.empty();
  if (!has_stale_keys || clock_.Read().passed - source->read_at < keys_max_age_) return;
  authenticator_.SetKeys(source->issuer, {});
  source->text.clear();
  source->has_expired = true;
  log_.Error("access_keys_expired",
             {{"source", source->location}, {"max_age", absl::FormatDuration(keys_max_age_)}});
}

Status AccessSources::Read(Source* source) {
  constexpr std::size_t kBytesMax = std::max(access::kTokenFileBytesMax, access::kKeySetBytesMax);
  source->tried_at = clock_.Read().passed;
  StatusOr<std::string> text = source->is_url
                                   ? Download(source->location, kBytesMax, reader_)
                                   : env::ReadTextFile(files_, source->location, kBytesMax);
  source->is_blank = text.ok() && !source->issuer.empty() &&
                     text->find_first_not_of(" \t\r\n") == std::string::npos;
  if (!text.ok()) return AtSource(source->location, text.status());
  if (source->is_blank) return NotFound("{}: the key set is empty", source->location);
  if (*text != source->text) {
    if (const Status status = Apply(*source, *text); !status.ok()) {
      return AtSource(source->location, status);
    }
    if (!source->text.empty() || !source->last_error.empty()) {
      log_.Info("access_source_reloaded", {{"source", source->location}});
    }
    source->text = *std::move(text);
    source->has_expired = false;
  }
  source->read_at = source->tried_at;
  return absl::OkStatus();
}

Status AccessSources::Apply(const Source& source, const std::string& text) {
  if (source.issuer.empty()) {
    SLUICE_ASSIGN_OR_RETURN(access::TokenTable tokens, access::TokenTable::Parse(text));
    authenticator_.SetTokens(std::move(tokens));
    tokens_digest_ = DigestOfLines(text);
    return absl::OkStatus();
  }
  SLUICE_ASSIGN_OR_RETURN(access::KeySet keys, access::KeySet::Parse(text));
  authenticator_.SetKeys(source.issuer, std::move(keys));
  return absl::OkStatus();
}

}  // namespace sluice::server
