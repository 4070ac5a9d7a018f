// SPDX-License-Identifier: Apache-2.0
#pragma once

// Keeps the authenticator up to date: reads the token file and the key sets of issuers, and reloads
// a file when it has changed. A URL is fetched again after an hour, or after a minute if that
// failed or a token had an unknown key; sooner if access.keys_max_age requires it.
//
// Threading: Load first; then Refresh from any thread. After Load, only reader_ uses the sources.
// Ownership: authenticator, clock, files and log outlive it.
// Failure: files that cannot be read fail the start. Later, and for URLs, errors are logged once.
// A missing or empty source revokes its tokens or keys. After other errors the last valid ones
// remain in use, keys only until they reach access.keys_max_age.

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

  /// Errors: INVALID_ARGUMENT naming the file.
  Status ReadFiles();
  /// Reads all files, and then begins to watch them. Errors: INVALID_ARGUMENT naming the file.
  Status Load();
  /// Reloads all sources in the background.
  void Refresh();
  /// Whether the last read of any source has failed.
  [[nodiscard]] bool has_failed() const { return has_failed_; }
  /// Of the token file in use.
  [[nodiscard]] std::uint64_t tokens_digest() const { return tokens_digest_; }

 private:
  struct Source {
    std::string issuer;    // empty: the token file
    std::string location;  // a file or a URL
    bool is_url = false;
    std::string text = {};  // what the authenticator has; empty: nothing
    std::string last_error = {};
    Duration tried_at = {};      // the last attempt to read it, as ClockReading::passed
    Duration read_at = {};       // the last successful one
    bool is_key_wanted = false;  // since the last attempt, a token had an unknown key
    bool is_missing = false;     // the last attempt found it missing or empty
    bool has_expired = false;
  };

  /// Errors: NOT_FOUND if the source is missing or has no keys.
  Status Read(Source* source);
  Status Apply(const Source& source, const std::string& text);
  [[nodiscard]] bool IsDue(const Source& source) const;
  void Reload(Source* source, bool is_forced);
  void Revoke(Source* source);
  void ExpireIfStale(Source* source);
  /// `is_forced`: also URLs that are not due.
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
