// SPDX-License-Identifier: Apache-2.0
#include "core/tasks/attempts/open_attempts.h"

#include <utility>

namespace sluice::core {

AttemptId OpenAttempts::Open(OpenAttempt attempt) {
  capacity_.Take(attempt.admission.reserve_class, attempt.request.bytes);
  const AttemptId id = next_id_++;
  open_.emplace(id, std::move(attempt));
  return id;
}

std::optional<OpenAttempt> OpenAttempts::Close(AttemptId id) {
  const auto it = open_.find(id);
  if (it == open_.end()) return std::nullopt;
  OpenAttempt attempt = std::move(it->second);
  open_.erase(it);
  capacity_.Release(attempt.admission.reserve_class, attempt.request.bytes);
  return attempt;
}

StartRange OpenAttempts::Starts() const {
  StartRange starts;
  for (const auto& [id, attempt] : open_) starts.Add(attempt.request.start_time);
  return starts;
}

}  // namespace sluice::core
