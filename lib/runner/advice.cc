// SPDX-License-Identifier: Apache-2.0
#include "runner/advice.h"

#include <absl/strings/str_split.h>

#include <algorithm>
#include <string>
#include <vector>

#include "base/http_headers.h"
#include "base/sluice_headers.h"
#include "runner/sink_settings.h"
#include "sink/src/client/client_address.h"
#include "sluice/gcp/queue_reader.h"

namespace sluice::runner {
namespace {

constexpr Duration kReadQueueTimeout = absl::Seconds(2);

StatusOr<bool> IsQueueOrdered(const RunnerOptions& options) {
  SLUICE_ASSIGN_OR_RETURN(const sink::SinkSettings settings, ToSinkSettings(options));
  if (sink::UsesGoogle(settings)) return false;
  SLUICE_ASSIGN_OR_RETURN(const std::unique_ptr<gcp::ChannelPool> pool,
                          gcp::ChannelPool::Make(sink::AddressOf(settings), 1));
  SLUICE_ASSIGN_OR_RETURN(const gcp::QueueInfo queue,
                          gcp::ReadQueue(*pool, options.queue, kReadQueueTimeout));
  return std::ranges::any_of(queue.header_overrides, [](const auto& header) {
    const std::vector<std::string> words = absl::StrSplit(header.second, absl::ByAnyChar(" \t"));
    return IsSameHeader(header.first, kFlowControlHeader) &&
           std::ranges::find(words, "ordered") != words.end();
  });
}

}  // namespace

void WarnOfOptions(const RunnerOptions& options, const Warn& warn) {
  if (IsQueueOrdered(options).value_or(false)) {
    warn(fmt::format(
        "warning: {} is ordered, but the sink creates tasks concurrently and does not preserve the "
        "order of its source",
        options.queue));
  }
}

void UntypedJsonWarning::Check(const RecordMapper& mapper, const RecordMapper::Task& task) {
  if (!warn_ || !mapper.HasUntypedJson(task)) return;
  std::exchange(warn_, nullptr)(fmt::format(
      "warning: a body is JSON but has no Content-Type, so its receiver may ignore it; add "
      "--{}.headers.Content-Type application/json",
      task.has_http_request() ? "http" : "app-engine"));
}

}  // namespace sluice::runner
