// SPDX-License-Identifier: Apache-2.0
#pragma once

// Assembles access control from the objects that authenticate callers and check their permissions.
//
// Threading: call Start and Reload on the thread that starts and stops the server. Any thread may
// call the other methods.
// Ownership: the dependencies must outlive this object, and this object must outlive the services
// and the network server.
// Failure: an unreadable token file or key file makes Start fail. Later read errors are logged, and
// access_sources.h says which tokens and keys then stay in use.

#include <memory>
#include <vector>

#include "access/authenticator.h"
#include "engine/engine.h"
#include "env/executor.h"
#include "front/access/call_access.h"
#include "front/access/entry_guard.h"
#include "server/access_sources.h"
#include "server/settings.h"
#include "telemetry/logging.h"

namespace sluice::server {

class AccessControl {
 public:
  struct Dependencies {
    engine::Engine* engine = nullptr;
    const env::Clock* clock = nullptr;  // real time
    env::FileSystem* files = nullptr;
    telemetry::Logger* log = nullptr;
    front::Refusals* refusals = nullptr;  // the two checks need none
    env::Executor* worker = nullptr;      // resumes calls that waited for an IAM policy to be read
  };

  /// Reads the token file and the key sets, and begins to watch them for changes.
  /// Errors: INVALID_ARGUMENT if a file cannot be used. The message names the file.
  static StatusOr<std::unique_ptr<AccessControl>> Start(const Settings& settings,
                                                        const Dependencies& dependencies);

  /// Returns the same errors and logs the same warnings as Start, but does not fetch any URL.
  static Status Check(const Settings& settings, const Dependencies& dependencies);
  /// The same without the warnings. It needs no engine.
  static Status CheckFiles(const Settings& settings, Dependencies dependencies);

  AccessControl(const Settings& settings, const Dependencies& dependencies);

  /// Switches to the role bindings of `settings`. The token file and all key sets, including those
  /// at URLs, are reloaded in the background.
  void Reload(const Settings& settings);

  /// Clears the caches of IAM policies and queue settings, after POST /reset has discarded all
  /// data.
  void ForgetResources();

  [[nodiscard]] front::EntryGuard* guard() { return &guard_; }
  [[nodiscard]] front::CallAccess* calls() { return &calls_; }
  [[nodiscard]] bool has_failed_source() const { return sources_.has_failed(); }
  [[nodiscard]] std::uint64_t tokens_digest() const { return sources_.tokens_digest(); }

 private:
  access::Authenticator authenticator_;
  AccessSources sources_;
  std::unique_ptr<front::StoredPolicies> policies_;  // null unless access.iam_policies is set
  front::CallAccess calls_;
  front::EntryGuard guard_;
};

}  // namespace sluice::server
