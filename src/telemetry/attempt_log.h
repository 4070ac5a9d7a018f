// SPDX-License-Identifier: Apache-2.0
#pragma once

// A wrapper of the dispatcher that logs the share of attempts given by a queue's
// `log_sampling_ratio`, one line for each outcome. An attempt's id determines whether it is logged.
// URLs are logged without their query, which may have secrets.
//
// Threading: as `engine::Dispatcher`. The executor writes the lines, since neither the lane nor the
// dispatcher may block on the log.
// Ownership: dispatcher, executor and log outlive this, and this outlives the executor's jobs.
// Failure: if the log blocks, lines beyond kAttemptLinesWaitingMax are dropped; the next line has
// their number.

#include <atomic>
#include <cstdint>
#include <string>
#include <string_view>

#include "engine/engine.h"
#include "env/executor.h"

namespace sluice::telemetry {

class Logger;

inline constexpr int kAttemptLinesWaitingMax = 1000;

class AttemptLog final : public engine::Dispatcher {
 public:
  AttemptLog(engine::Dispatcher* inner, env::Executor* writer, Logger* log)
      : inner_(*inner), writer_(*writer), log_(*log) {}

  void Start(core::StartAttempt attempt, Finished finished) override;
  void Cancel(const QueueName& queue) override { inner_.Cancel(queue); }

 private:
  struct Line;
  void Write(const Line& line);

  engine::Dispatcher& inner_;
  env::Executor& writer_;
  Logger& log_;
  std::atomic<int> waiting_ = 0;
  std::atomic<std::uint64_t> dropped_ = 0;
};

/// Scheme, host and port of a URL. Many webhook URLs have a secret in their path.
[[nodiscard]] std::string UrlForLog(std::string_view url);

}  // namespace sluice::telemetry
