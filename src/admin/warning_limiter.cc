// SPDX-License-Identifier: Apache-2.0
#include "admin/warning_limiter.h"

#include <utility>

#include "admin/logging.h"

namespace sluice::admin {
namespace {

constexpr std::string_view kOthers = "others";

}  // namespace

void WarningLimiter::Warn(const std::string& subject, std::function<void(Logger&)> write) {
  bool is_first = false;
  {
    const std::lock_guard lock(mutex_);
    if (const auto known = left_out_.find(subject); known != left_out_.end()) {
      ++known->second;
      return;
    }
    if (left_out_.size() >= kWarningSubjectsMax) {
      ++left_out_[std::string(kOthers)];
      return;
    }
    is_first = left_out_.empty();
    left_out_.emplace(subject, 0);
  }
  writer_.Post([&log = log_, write = std::move(write)] { write(log); });
  // Without the mutex, because a stopped timer runs the job on this thread.
  if (is_first) timer_.After(kWarningInterval, [this](bool /*is_early*/) { Tell(); });
}

void WarningLimiter::Tell() {
  std::map<std::string, std::uint64_t, std::less<>> left_out;
  {
    const std::lock_guard lock(mutex_);
    left_out.swap(left_out_);
  }
  for (const auto& [subject, count] : left_out) {
    if (count == 0) continue;
    writer_.Post([&log = log_, event = event_, key = subject_key_, subject = subject,
                  count = count] { log.Warn(event, {{key, subject}, {"left_out", count}}); });
  }
}

}  // namespace sluice::admin
