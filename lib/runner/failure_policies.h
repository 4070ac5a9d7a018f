// SPDX-License-Identifier: Apache-2.0
#pragma once

// The values of `on-failure`: what happens to records that cannot become tasks. The dead-letter
// file is in dead_letter_file.h.
//
// Threading: the thread of the host.

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "runner/record_source.h"
#include "sluice/sink/failed_task_handler.h"

namespace sluice::runner {

/// The origin of a failed record.
struct Origin {
  SourcePosition begin;
  std::string place;
};
using OriginOf = std::function<Origin(const sink::FailedTask&)>;
using Warn = std::function<void(std::string_view)>;

/// Logs the position and the error of each record and continues. A task with an unknown secret is
/// valid once the secret exists, so it goes to `on_unknown_secret` instead.
std::unique_ptr<sink::FailedTaskHandler> DropRecords(
    OriginOf origin, Warn warn,
    std::unique_ptr<sink::FailedTaskHandler> on_unknown_secret = sink::FailJob());

/// Describes a run in which all records had the same outcome, such as "all 2 records were dropped,
/// and none became a task". The outcome is given in both grammatical numbers.
[[nodiscard]] std::string NoTaskCreated(std::uint64_t records, std::string_view singular,
                                        std::string_view plural);

/// Checks a run that has ended. Errors: FAILED_PRECONDITION if all records were
/// dropped.
Status CheckNotAllDropped(std::uint64_t records, std::uint64_t dropped);
/// The same for dead letters; `destination` is their file or topic.
Status CheckNotAllDeadLetters(std::uint64_t records, std::uint64_t dead_letters,
                              std::string_view destination);

/// Logs each record as DropRecords does and passes it to `letters`, whose messages do not contain
/// the cause.
std::unique_ptr<sink::DeadLetterQueue> LogAndForward(std::unique_ptr<sink::DeadLetterQueue> letters,
                                                     OriginOf origin, Warn warn);

/// Fails the run. If the service refuses a task, the failure is deferred until the next flush, so
/// that the concurrent creates of other records complete.
class DeferredFailure : public sink::FailedTaskHandler {
 public:
  /// `is_unmapped` tells whether the current record failed before it became a task.
  DeferredFailure(OriginOf origin, std::function<bool()> is_unmapped)
      : origin_(std::move(origin)), is_unmapped_(std::move(is_unmapped)) {}

  Status Handle(const sink::FailedTask& failed) override;
  [[nodiscard]] bool fails_job() const override { return true; }

  /// The first deferred failure.
  [[nodiscard]] const Status& first() const { return first_; }
  /// The positions of the refused records since the last call.
  std::vector<SourcePosition> Take() { return std::exchange(begins_, {}); }

 private:
  const OriginOf origin_;
  const std::function<bool()> is_unmapped_;
  const std::unique_ptr<sink::FailedTaskHandler> fail_ = sink::FailJob();
  Status first_;
  std::vector<SourcePosition> begins_;
};

}  // namespace sluice::runner
