// SPDX-License-Identifier: Apache-2.0
#include "sink_runner/run/create_results.h"

#include <utility>

#include "sink/src/observed_creator.h"
#include "sink_runner/run/record_fate.h"
#include "sluice/env/system.h"

namespace sluice::sink_runner {
namespace {

class RecordingReader : public sink::QueueRetentionReader {
 public:
  RecordingReader(std::unique_ptr<sink::QueueRetentionReader> reader,
                  std::shared_ptr<CreateResults> results)
      : reader_(std::move(reader)), results_(std::move(results)) {}

  std::variant<std::optional<Duration>, sink::Failure> ReadTombstoneTtl(
      const sink::QueueDestination& queue, Duration timeout) override {
    auto result = reader_->ReadTombstoneTtl(queue, timeout);
    if (const auto* failure = std::get_if<sink::Failure>(&result)) results_->Add("", *failure);
    return result;
  }
  Status Close() override { return reader_->Close(); }

 private:
  const std::unique_ptr<sink::QueueRetentionReader> reader_;
  const std::shared_ptr<CreateResults> results_;
};

}  // namespace

void CreateResults::Add(const std::string& task, const sink::CreateOutcome& outcome) {
  if (!outcome) return created_->Add();
  const std::optional<absl::StatusCode> code = outcome->code();
  // A refusal ends the run, which cancels the concurrent calls. Those are not errors of the
  // service.
  if (code == absl::StatusCode::kAlreadyExists || code == absl::StatusCode::kCancelled) return;
  const bool is_final = !outcome->transient() && code != absl::StatusCode::kNotFound;
  if (outcome->transient()) {
    warnings_.Add(fmt::format("a task could not be created: {}; retrying", outcome->ToString()),
                  env::SteadyClock().Now());
  }
  const env::MutexLock lock(mutex_);
  if (Classify(*outcome) != Fault::kOfRun) ++refused_;
  if (is_last_final_ && !is_final) return;
  is_last_final_ = is_final;
  last_refusal_ = fmt::format("{}{}{}", task, task.empty() ? "" : ": ", outcome->ToString());
}

bool CreateResults::AreAllRefused(std::size_t creates) const {
  const env::MutexLock lock(mutex_);
  return started_ == creates && refused_ == creates;
}

std::string CreateResults::last_refusal() const {
  const env::MutexLock lock(mutex_);
  return last_refusal_;
}

Status CreateResults::Explain(const Status& status) const {
  const std::string refusal = last_refusal();
  if (status.ok() || refusal.empty()) return status;
  return WithMessage(status, fmt::format("{}; the last refusal: {}", Message(status), refusal));
}

sink::TaskCreatorFactory RecordResults(sink::TaskCreatorFactory make,
                                       std::shared_ptr<CreateResults> results) {
  return sink::ObserveCreates(
      std::move(make),
      [results = std::move(results)](std::string_view name,
                                     sink::CreateDone done) -> sink::CreateDone {
        results->OnCreateStarted();
        return [results, task = std::string(name),
                done = std::move(done)](sink::CreateOutcome outcome) mutable {
          results->Add(task, outcome);
          done(std::move(outcome));
        };
      });
}

sink::RetentionReaderFactory RecordResults(sink::RetentionReaderFactory make,
                                           std::shared_ptr<CreateResults> results) {
  if (!make) return nullptr;
  return [make = std::move(make),
          results = std::move(results)]() -> StatusOr<std::unique_ptr<sink::QueueRetentionReader>> {
    SLUICE_ASSIGN_OR_RETURN(auto reader, make());
    return std::make_unique<RecordingReader>(std::move(reader), results);
  };
}

}  // namespace sluice::sink_runner
