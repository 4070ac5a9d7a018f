// SPDX-License-Identifier: Apache-2.0
#include "telemetry/warning_limiter.h"

#include <utility>

#include "telemetry/logging.h"

namespace sluice::telemetry {
namespace {

constexpr std::string_view kOthers = "others";

}  // namespace

void WarningLimiter::Warn(const std::string& subject, std::function<void(Logger&)> write) {
  bool is_first = false;
  {
    const env::MutexLock lock(mutex_);
    if (const auto known = suppressed_.find(subject); known != suppressed_.end()) {
      ++known->second;
      return;
    }
    if (suppressed_.size() >= kWarningSubjectsMax) {
      ++suppressed_[std::string(kOthers)];
      return;
    }
    is_first = suppressed_.empty();
    suppressed_.emplace(subject, 0);
  }
  writer_.Post([&log = log_, write = std::move(write)] { write(log); });
  // Without the mutex, because a stopped timer runs the job on this thread.
  if (is_first) timer_.PostAfter(kWarningInterval, [this] { Flush(); });
}

void WarningLimiter::Flush() {
  std::map<std::string, std::uint64_t, std::less<>> suppressed;
  {
    const env::MutexLock lock(mutex_);
    suppressed.swap(suppressed_);
  }
  for (const auto& [subject, count] : suppressed) {
    if (count == 0) continue;
    writer_.Post([&log = log_, event = event_, key = subject_key_, subject = subject,
                  count = count] { log.Warn(event, {{key, subject}, {"left_out", count}}); });
  }
}

}  // namespace sluice::telemetry
