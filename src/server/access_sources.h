// SPDX-License-Identifier: Apache-2.0
#pragma once

// Keeps up to date the tokens and keys with which the server authenticates its clients. A "source"
// is either the token file or the public keys of one trusted token issuer. Such a key set comes
// from a file or a URL.
//
// A file is reloaded when it changes. A URL is fetched again every hour, or after a minute if the
// last fetch failed or a token used an unknown key. Both intervals are capped at 25% of
// access.keys_max_age.
//
// Threading: call Load first. After that, any thread may call Refresh, and only the thread of
// `reader_` touches the sources.
// Ownership: the authenticator, the clock, the file system and the log must outlive this object.
// Failure: the start fails if a file cannot be read. An empty key file at startup causes only a
// warning, because another process may be about to fill it, or an operator may have emptied it to
// revoke its keys. Later errors, and all errors of URLs, are logged once. If a source is missing or
// empty, its tokens or keys are revoked. After any other error, the last valid tokens or keys stay
// in use, but keys expire when they reach access.keys_max_age.

#include <atomic>
#include <cstdint>
#include <string>
#include <vector>

#include "access/authenticator.h"
#include "config/access_options.h"
#include "env/file_system.h"
#include "env/thread_pool.h"
#include "sluice/env/clock.h"
#include "sluice/status.h"
#include "telemetry/logging.h"

namespace sluice::server {

class AccessSources {
 public:
  AccessSources(const config::AccessOptions& options, access::Authenticator* authenticator,
                const env::Clock* clock, env::FileSystem* files, telemetry::Logger* log);
  AccessSources(const AccessSources&) = delete;
  AccessSources& operator=(const AccessSources&) = delete;
  ~AccessSources() { reader_.Stop(); }

  /// Reads the sources that are files, and skips the URLs.
  /// Errors: INVALID_ARGUMENT, with a message that names the file.
  Status ReadFiles();
  /// Reads all files, and then begins to watch the sources. URLs are fetched in the background.
  /// Errors: INVALID_ARGUMENT, with a message that names the file.
  Status Load();
  /// Reloads all sources in the background.
  void Refresh();
  /// Whether the last read of any source has failed.
  [[nodiscard]] bool has_failed() const { return has_failed_; }
  /// Returns a digest of the token file in use, by which the nodes of a cluster compare their
  /// tokens.
  [[nodiscard]] std::uint64_t tokens_digest() const { return tokens_digest_; }

 private:
  struct Source {
    std::string issuer;    // empty if this source is the token file
    std::string location;  // a file or a URL
    bool is_url = false;
    std::string text = {};  // the content that the authenticator uses; empty if it has none
    std::string last_error = {};
    Duration tried_at = {};      // the time of the last read attempt, on the monotonic clock
    Duration read_at = {};       // the time of the last successful read
    bool is_key_wanted = false;  // a token has used an unknown key since the last attempt
    bool is_missing = false;     // the last attempt found the source missing or empty
    bool is_blank = false;       // the last attempt found a key set with nothing but white space
    bool has_expired = false;
  };

  /// Errors: NOT_FOUND if the source is missing or has no keys.
  Status Read(Source* source);
  Status Apply(const Source& source, const std::string& text);
  [[nodiscard]] bool IsDue(const Source& source) const;
  void Reload(Source* source, bool is_forced);
  void Revoke(Source* source);
  void ExpireIfStale(Source* source);
  /// Reloads the sources that are due. With `is_forced`, also fetches the URLs that are not due.
  void RefreshAll(bool is_forced);
  void Watch();

  const Duration keys_max_age_;
  access::Authenticator& authenticator_;
  const env::Clock& clock_;
  env::FileSystem& files_;
  telemetry::Logger& log_;
  std::vector<Source> sources_;
  std::atomic<bool> has_failed_ = false;
  std::atomic<std::uint64_t> tokens_digest_ = 0;
  env::ThreadPool reader_{{.name = "access"}};
};

}  // namespace sluice::server
