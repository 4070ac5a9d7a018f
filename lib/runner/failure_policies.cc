// SPDX-License-Identifier: Apache-2.0
#include "runner/failure_policies.h"

#include <fmt/format.h>

#include <utility>

#include "sink/src/refusal.h"

namespace sluice::runner {
namespace {

std::string LineOf(const Origin& origin, std::string_view fate, const sink::FailedTask& failed) {
  return fmt::format("{}: {}: {}{}", origin.place, fate, failed.message(),
                     failed.cause() ? ": " + failed.cause()->ToString() : "");
}

class DropHandler : public sink::FailedTaskHandler {
 public:
  DropHandler(OriginOf origin, Warn warn,
              std::unique_ptr<sink::FailedTaskHandler> on_unknown_secret)
      : origin_(std::move(origin)),
        warn_(std::move(warn)),
        on_unknown_secret_(std::move(on_unknown_secret)) {}

  Status Handle(const sink::FailedTask& failed) override {
    if (failed.cause() && sink::IsUnknownSecret(*failed.cause())) {
      return on_unknown_secret_->Handle(failed);
    }
    warn_(LineOf(origin_(failed), "a record was dropped", failed));
    return {};
  }

 private:
  const OriginOf origin_;
  const Warn warn_;
  const std::unique_ptr<sink::FailedTaskHandler> on_unknown_secret_;
};

class LoggingDeadLetterQueue : public sink::DeadLetterQueue {
 public:
  LoggingDeadLetterQueue(std::unique_ptr<sink::DeadLetterQueue> letters, OriginOf origin, Warn warn)
      : letters_(std::move(letters)), origin_(std::move(origin)), warn_(std::move(warn)) {}

  Status Open(const sink::HandlerContext& context) override { return letters_->Open(context); }
  Status Offer(const sink::FailedTask& failed) override {
    warn_(LineOf(origin_(failed), "a record became a dead letter", failed));
    return letters_->Offer(failed);
  }
  Status Flush() override { return letters_->Flush(); }
  Status Close() override { return letters_->Close(); }

 private:
  const std::unique_ptr<sink::DeadLetterQueue> letters_;
  const OriginOf origin_;
  const Warn warn_;
};

}  // namespace

std::unique_ptr<sink::FailedTaskHandler> DropRecords(
    OriginOf origin, Warn warn, std::unique_ptr<sink::FailedTaskHandler> on_unknown_secret) {
  return std::make_unique<DropHandler>(std::move(origin), std::move(warn),
                                       std::move(on_unknown_secret));
}

std::string NoTaskCreated(std::uint64_t records, std::string_view singular,
                          std::string_view plural) {
  if (records == 1) return fmt::format("1 record {}, and none became a task", singular);
  return fmt::format("all {} records {}, and none became a task", records, plural);
}

Status CheckNotAllDropped(std::uint64_t records, std::uint64_t dropped) {
  if (records == 0 || dropped < records) return {};
  return FailedPrecondition("{}: check the input and the options",
                            NoTaskCreated(records, "was dropped", "were dropped"));
}

Status CheckNotAllDeadLetters(std::uint64_t records, std::uint64_t dead_letters,
                              std::string_view destination) {
  if (records == 0 || dead_letters < records) return {};
  return FailedPrecondition("{}; see {}",
                            NoTaskCreated(records, "became a dead letter", "became dead letters"),
                            destination);
}

std::unique_ptr<sink::DeadLetterQueue> LogAndForward(std::unique_ptr<sink::DeadLetterQueue> letters,
                                                     OriginOf origin, Warn warn) {
  return std::make_unique<LoggingDeadLetterQueue>(std::move(letters), std::move(origin),
                                                  std::move(warn));
}

Status DeferredFailure::Handle(const sink::FailedTask& failed) {
  if (failed.task() == nullptr || is_unmapped_()) return fail_->Handle(failed);
  Origin origin = origin_(failed);
  if (first_.ok()) {
    const Status why = fail_->Handle(failed);
    first_ = Status(why.code(), fmt::format("{}: {}", origin.place, Message(why)));
  }
  begins_.push_back(std::move(origin.begin));
  return {};
}

}  // namespace sluice::runner
