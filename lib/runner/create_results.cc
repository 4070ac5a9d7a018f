// SPDX-License-Identifier: Apache-2.0
#include "runner/create_results.h"

#include <google/cloud/tasks/v2/cloudtasks.pb.h>

#include <utility>

#include "base/codec.h"

namespace sluice::runner {
namespace {

/// The name in a serialized task, whose first field it is. Empty if it has none.
std::string_view NameIn(std::string_view task) {
  constexpr std::uint8_t kNameTag = 0x0A;
  ByteReader reader(task);
  return reader.U8() == kNameTag ? reader.Bytes() : std::string_view();
}

class RecordingCreator : public sink::TaskCreator {
 public:
  RecordingCreator(std::unique_ptr<sink::TaskCreator> creator,
                   std::shared_ptr<CreateResults> results)
      : creator_(std::move(creator)), results_(std::move(results)) {}

  StatusOr<std::unique_ptr<sink::PendingCreate>> Create(
      const google::cloud::tasks::v2::CreateTaskRequest& request,
      std::optional<env::MonotonicTime> deadline, sink::CreateDone done) override {
    return creator_->Create(request, deadline, Recording(request.task().name(), std::move(done)));
  }
  StatusOr<std::unique_ptr<sink::PendingCreate>> CreateEncoded(
      std::string_view parent, std::string_view task, std::optional<env::MonotonicTime> deadline,
      sink::CreateDone done) override {
    return creator_->CreateEncoded(parent, task, deadline,
                                   Recording(std::string(NameIn(task)), std::move(done)));
  }
  void Cork() override { creator_->Cork(); }
  void Uncork() override { creator_->Uncork(); }
  Status Close() override { return creator_->Close(); }

 private:
  [[nodiscard]] sink::CreateDone Recording(std::string task, sink::CreateDone done) const {
    results_->OnCreateStarted();
    return [results = results_, task = std::move(task),
            done = std::move(done)](sink::CreateOutcome outcome) mutable {
      results->Add(task, outcome);
      done(std::move(outcome));
    };
  }

  const std::unique_ptr<sink::TaskCreator> creator_;
  const std::shared_ptr<CreateResults> results_;
};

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

/// Wraps what `make` opens in a `Wrapper` that reports to `results`.
template <typename Wrapper, typename Interface>
std::function<StatusOr<std::unique_ptr<Interface>>()> Wrapped(
    std::function<StatusOr<std::unique_ptr<Interface>>()> make,
    std::shared_ptr<CreateResults> results) {
  if (!make) return nullptr;
  return [make = std::move(make),
          results = std::move(results)]() -> StatusOr<std::unique_ptr<Interface>> {
    SLUICE_ASSIGN_OR_RETURN(std::unique_ptr<Interface> made, make());
    return std::make_unique<Wrapper>(std::move(made), results);
  };
}

}  // namespace

void CreateResults::Add(const std::string& task, const sink::CreateOutcome& outcome) {
  if (!outcome) return created_->Add();
  const std::optional<absl::StatusCode> code = outcome->code();
  // A refusal ends the run, which cancels the concurrent calls. Those are not errors of the
  // service.
  if (code == absl::StatusCode::kAlreadyExists || code == absl::StatusCode::kCancelled) return;
  const bool is_final = !outcome->transient() && code != absl::StatusCode::kNotFound;
  const env::MutexLock lock(mutex_);
  if (is_final && code == absl::StatusCode::kInvalidArgument) ++refused_;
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
  return Status(status.code(), fmt::format("{}; the last refusal: {}", Message(status), refusal));
}

sink::TaskCreatorFactory RecordResults(sink::TaskCreatorFactory make,
                                       std::shared_ptr<CreateResults> results) {
  return Wrapped<RecordingCreator>(std::move(make), std::move(results));
}

sink::RetentionReaderFactory RecordResults(sink::RetentionReaderFactory make,
                                           std::shared_ptr<CreateResults> results) {
  return Wrapped<RecordingReader>(std::move(make), std::move(results));
}

}  // namespace sluice::runner
