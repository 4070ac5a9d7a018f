// SPDX-License-Identifier: Apache-2.0
#pragma once

// Logs the first request that breaks each of Google's rules.
//
// Threading: any thread; does not block. Ownership: log and writer must outlive this.

#include <set>
#include <string_view>

#include "base/compatibility.h"
#include "env/executor.h"
#include "sluice/env/mutex.h"
#include "telemetry/logging.h"

namespace sluice::telemetry {

class CompatibilityLog final : public Compatibility::Observer {
 public:
  /// `writer` writes the log lines, which may block.
  CompatibilityLog(Logger& log, env::Executor& writer) : log_(log), writer_(writer) {}

  /// Never logs `rule`, which must be a string literal.
  void Omit(std::string_view rule);

  void OnWouldRefuse(std::string_view rule, std::string_view reason) override;
  void OnWouldDiffer(std::string_view rule, std::string_view reason) override;

 private:
  void LogOnce(const char* event, const char* summary, std::string_view rule,
               std::string_view reason);

  Logger& log_;
  env::Executor& writer_;
  env::Mutex mutex_;
  std::set<std::string_view> logged_ ABSL_GUARDED_BY(mutex_);  // string literals, so it is bounded
};

}  // namespace sluice::telemetry
