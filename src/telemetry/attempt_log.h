// SPDX-License-Identifier: Apache-2.0
#pragma once

// A wrapper of the dispatcher that logs the share of attempts given by a queue's
// `log_sampling_ratio`, one line for each outcome. An attempt's id determines whether it is logged.
// URLs are logged without their query, which may have secrets.
//
// Threading: as `engine::Dispatcher`; it never waits for the log.
// Ownership: the dispatcher and the log outlive this.
// Failure: if nothing reads the log, lines beyond their own limit are dropped and counted.

#include <string>
#include <string_view>

#include "engine/engine.h"

namespace sluice::telemetry {

class Logger;

class AttemptLog final : public engine::Dispatcher {
 public:
  AttemptLog(engine::Dispatcher* inner, Logger* log) : inner_(*inner), log_(*log) {}

  void Start(core::StartAttempt attempt, Finished finished) override;
  void Cancel(const QueueName& queue) override { inner_.Cancel(queue); }

 private:
  struct Line;
  void Write(const Line& line);

  engine::Dispatcher& inner_;
  Logger& log_;
};

/// Scheme, host and port of a URL. Many webhook URLs have a secret in their path.
[[nodiscard]] std::string UrlForLog(std::string_view url);

}  // namespace sluice::telemetry
