// SPDX-License-Identifier: Apache-2.0
#pragma once

// Reads all data that the server still needs, at a limited rate, so that damage is found while a
// backup or another node still has a sound copy. A pass begins at each start, and then daily.
//
// Threading: it has a thread of its own. Ownership: the dependencies are valid until Stop.
// Failure: damage is logged and shown in a metric. It never stops a single server.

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
    /// Called repeatedly while there is damage; empty unless the server is a node of a cluster.
    std::function<void(const Status&)> give_way;
  };

  explicit Scrubber(Dependencies dependencies) : parts_(std::move(dependencies)) {}

  void Start() {
    thread_ = std::jthread([this](const std::stop_token& stop) { Run(stop); });
  }
  void Stop() { thread_ = {}; }

  /// There is a sign of damage. The next pass begins now, and runs at full speed. Any thread.
  void CheckSoon();
  [[nodiscard]] bool has_found_damage() const { return has_found_damage_; }

 private:
  void Run(const std::stop_token& stop);
  /// Sets `advice` for the part that it checks last.
  Status RunPass(const std::stop_token& stop, const char** advice);
  /// Returns early after CheckSoon, unless damage is already known.
  void Wait(Duration span, const std::stop_token& stop);

  const Dependencies parts_;
  std::atomic<bool> has_found_damage_ = false;
  std::atomic<bool> is_urgent_ = false;
  env::Mutex mutex_;
  env::CondVar changed_;
  std::jthread thread_;
};

}  // namespace sluice::server
