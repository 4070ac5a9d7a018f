// SPDX-License-Identifier: Apache-2.0
#include "telemetry/compatibility_log.h"

#include <string>

namespace sluice::telemetry {

void CompatibilityLog::Omit(std::string_view rule) {
  const env::MutexLock lock(mutex_);
  logged_.insert(rule);
}

void CompatibilityLog::OnWouldRefuse(std::string_view rule, std::string_view reason) {
  LogOnce("google_would_refuse", "Google would refuse this, and so does --strict", rule, reason);
}

void CompatibilityLog::OnWouldDiffer(std::string_view rule, std::string_view reason) {
  LogOnce("google_would_differ", "Google would handle this differently, and so does --strict", rule,
          reason);
}

void CompatibilityLog::LogOnce(const char* event, const char* summary, std::string_view rule,
                               std::string_view reason) {
  {
    const env::MutexLock lock(mutex_);
    if (!logged_.insert(rule).second) return;
  }
  writer_.Post([&log = log_, event, summary, rule, text = std::string(reason)] {
    log.Warn(event, {{"summary", summary}, {"rule", rule}, {"reason", text}});
  });
}

}  // namespace sluice::telemetry
