// SPDX-License-Identifier: Apache-2.0
#include "env/warnings.h"

namespace sluice::env {

void Warnings::Add(std::string_view text, env::MonotonicTime now) {
  std::string kind(text);
  std::erase_if(kind, [](char c) { return c >= '0' && c <= '9'; });
  const env::MutexLock lock(mutex_);
  std::erase_if(passed_at_, [now](const auto& passed) { return now - passed.second >= kPeriod; });
  if (!receiver_ || passed_at_.size() == kKindsMax) return;
  if (passed_at_.emplace(std::move(kind), now).second) receiver_(text);
}

void Warnings::Close() {
  const env::MutexLock lock(mutex_);
  receiver_ = nullptr;
}

}  // namespace sluice::env
