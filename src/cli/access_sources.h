// SPDX-License-Identifier: Apache-2.0
#pragma once

// Keeps the authenticator up to date: reads the file of tokens and the key sets of issuers, and
// reads them again when a file has changed. A URL is read again after an hour, or after a minute if
// that failed or a token has come with an unknown key; sooner if access.keys_max_age requires it.
//
// Threading: Load before other threads use it; Refresh from any thread. It has two threads of its
// own: one waits, one reads.
// Ownership: authenticator, clock, files and log outlive it.
// Failure: files that cannot be read fail the start. Later, and for URLs, errors are logged once.
// A source that is gone or empty revokes its tokens or keys. After other errors the last valid ones
// remain in use, keys only until they reach access.keys_max_age.

#include <atomic>
#include <mutex>
#include <string>
#include <vector>

#include "access/authenticator.h"
#include "admin/access_options.h"
#include "admin/logging.h"
#include "admin/real_timer.h"
#include "env/file_system.h"
#include "env/thread_pool.h"
#include "sluice/env/clock.h"
#include "sluice/status.h"

namespace sluice::cli {

class AccessSources {
 public:
  AccessSources(const admin::AccessOptions& options, access::Authenticator* authenticator,
                const env::Clock* clock, env::FileSystem* files, admin::Logger* log);
  AccessSources(const AccessSources&) = delete;
  AccessSources& operator=(const AccessSources&) = delete;
  ~AccessSources();

  /// Reads all files, and then begins to watch them. Errors: INVALID_ARGUMENT naming the file.
  Status Load();
  /// Has all of them read now, without waiting for it.
  void Refresh();

 private:
  struct Source {
    std::string issuer;  // empty: the file of tokens
    std::string place;   // a file or a URL
    bool is_url = false;
    std::string text = {};  // what the authenticator has; empty: nothing
    std::string last_error = {};
    Duration tried_at = {};      // the last attempt to read it, as ClockReading::passed
    Duration read_at = {};       // the last successful one
    bool is_key_wanted = false;  // since the last attempt, a token had an unknown key
    bool is_missing = false;     // the last attempt found it gone or empty
    bool has_expired = false;
  };

  /// Errors: NOT_FOUND if the source is gone or has no keys.
  Status Read(Source* source);
  Status Apply(const Source& source, const std::string& text);
  [[nodiscard]] bool IsDue(const Source& source) const;
  void ReadAgain(Source* source, bool is_forced);
  void Revoke(Source* source);
  void ExpireIfStale(Source* source);
  /// `is_forced`: also URLs that are not due.
  void RefreshAll(bool is_forced);
  void Watch();

  const Duration keys_max_age_;
  access::Authenticator& authenticator_;
  const env::Clock& clock_;
  env::FileSystem& files_;
  admin::Logger& log_;
  std::atomic<bool> is_stopping_ = false;
  std::mutex mutex_;  // guards the ones below, also while files are read
  std::vector<Source> sources_;
  admin::RealTimer timer_;
  env::ThreadPool reader_{{.name = "access"}};  // last: its jobs use the others
};

}  // namespace sluice::cli
