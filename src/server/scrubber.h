// SPDX-License-Identifier: Apache-2.0
#pragma once

// Checks the stored data for damage in the background. It reads all data that the server still
// needs, at a limited rate, so that damage is found while a backup or another node still has an
// intact copy. The first pass begins when the server starts, and further passes follow daily.
//
// Threading: the scrubber runs on its own thread.
// Ownership: the dependencies must stay valid until Stop.
// Failure: damage is logged and shown in a metric. It never stops a server outside a cluster.

#include <atomic>
#include <functional>
#include <stop_token>
#include <string>
#include <thread>
#include <utility>

#include "env/file_system.h"
#include "sluice/env/mutex.h"
#include "store/store.h"
#include "telemetry/logging.h"

namespace sluice::server {

class Scrubber {
 public:
  struct Dependencies {
    const store::Store& store;
    env::FileSystem& files;
    std::string log_dir;
    telemetry::Logger& log;
    std::function<Status()> check_log_opens;
    std::function<Status()> check_keys;
    /// Asks a cluster node to replace its damaged data with an intact copy
    /// (Membership::RestartToFetchCopy). It is called repeatedly while there is damage. It is empty
    /// if the server is not a cluster node.
    std::function<void(const Status&)> give_way;
  };

  explicit Scrubber(Dependencies dependencies) : parts_(std::move(dependencies)) {}

  void Start() {
    thread_ = std::jthread([this](const std::stop_token& stop) { Run(stop); });
  }
  void Stop() { thread_ = {}; }

  /// Reports a sign of damage, so that a pass runs now and at full speed. Has no effect if damage
  /// is already known. Any thread may call it.
  void CheckSoon();
  [[nodiscard]] bool has_found_damage() const { return has_found_damage_; }

 private:
  void Run(const std::stop_token& stop);
  /// Checks all data once. After an error, `advice` tells the operator how to repair the part that
  /// failed.
  Status RunPass(const std::stop_token& stop, const char** advice);
  /// Waits for `span`. CheckSoon ends the wait early, unless damage is already known.
  void Wait(Duration span, const std::stop_token& stop);

  const Dependencies parts_;
  std::atomic<bool> has_found_damage_ = false;
  std::atomic<bool> is_urgent_ = false;
  env::Mutex mutex_;
  env::CondVar changed_;
  std::jthread thread_;
};

}  // namespace sluice::server
