// SPDX-License-Identifier: Apache-2.0
#include "sink_runner/mapping/advice.h"

#include <fmt/format.h>

namespace sluice::sink_runner {

void UntypedJsonWarning::Check(const TaskTemplate& mapper, const TaskTemplate::Task& task) {
  if (!warn_ || !mapper.HasUntypedJson(task)) return;
  std::exchange(warn_, nullptr)(fmt::format(
      "warning: a body is JSON but has no Content-Type, so its receiver may ignore it; add "
      "--{}.headers.Content-Type application/json",
      task.has_http_request() ? "http" : "app-engine"));
}

}  // namespace sluice::sink_runner
