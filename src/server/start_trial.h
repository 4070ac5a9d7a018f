// SPDX-License-Identifier: Apache-2.0
#pragma once

// Applies the declarations as a start would, but to a copy of the resources in memory. That gives
// `serve --check` its plan, with the very refusals that the server would have.
//
// Threading: call it from one thread. It blocks, sends nothing, and neither locks nor writes a
// file. Ownership: the arguments of the constructor and of Open must outlive this object.

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "config/plan/plan.h"
#include "env/file_system.h"
#include "server/memory_engine.h"
#include "server/settings.h"
#include "server/signing_file.h"
#include "sluice/env/clock.h"
#include "telemetry/logging.h"

namespace sluice::server {

class StartTrial {
 public:
  StartTrial(const Settings& settings, env::FileSystem& files, env::Clock& clock,
             telemetry::Logger& log)
      : settings_(settings), files_(files), clock_(clock), log_(log) {}

  /// Starts an engine with the limits of the server. With `reads_data`, it has the resources of the
  /// data directory, if that can be read.
  Status Open(const Compatibility& compatibility, const SigningFile& signing, bool reads_data);
  [[nodiscard]] engine::Engine& engine() { return *engine_; }

  /// Logs the warnings of the resources, sets `text` to the plan, and returns its refusals.
  std::vector<std::string> ApplyDeclared(std::string* text);

 private:
  [[nodiscard]] bool MayHaveUnreadData() const;
  /// Returns the entries that this node would apply, or nothing if its file is outdated.
  [[nodiscard]] std::optional<config::Config> OwnEntries() const;
  std::vector<std::string> Report(config::Plan plan, std::string* text) const;

  const Settings& settings_;
  env::FileSystem& files_;
  env::Clock& clock_;
  telemetry::Logger& log_;
  std::unique_ptr<MemoryEngine> engine_;
  const store::Store* copy_ = nullptr;  // the store of `engine_`, if the data was read
  Status why_no_copy_;
  std::map<std::string, std::uint64_t> backlogs_;
};

}  // namespace sluice::server
