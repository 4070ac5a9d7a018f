// SPDX-License-Identifier: Apache-2.0
#include "sim/consumer/source_inputs.h"

#include <fcntl.h>
#include <sys/ioctl.h>
#include <sys/mman.h>
#include <unistd.h>

#include <array>
#include <utility>

#include "sim/consumer/service.h"

namespace sluice::sim::consumers {
namespace {

constexpr Duration kFlushDelayMax = absl::Milliseconds(500);

class ObservedSource final : public sink_runner::RecordSource {
 public:
  ObservedSource(std::unique_ptr<sink_runner::RecordSource> source, const ClientHost* machine,
                 SinkChecker* checker)
      : source_(std::move(source)), machine_(*machine), checker_(*checker) {}

  StatusOr<Outcome> Next(Duration timeout, sink_runner::Record* record) override {
    World& world = machine_.world();
    SLUICE_CHECK(world.now() < World::kStart + absl::Hours(2), "every run ends");
    if (world.random.OneIn(8)) world.RunFor(world.random.UpTo(absl::Milliseconds(1)));
    if (machine_.is_dead()) return Aborted("the process was killed");
    SLUICE_ASSIGN_OR_RETURN(const Outcome outcome, source_->Next(absl::ZeroDuration(), record));
    if (outcome == Outcome::kRecord) checker_.OnTaken(NumberOf(record->text), record->place);
    if (outcome == Outcome::kNotYet) world.RunFor(timeout);
    return outcome;
  }

  Status Seek(const sink_runner::SourcePosition& position) override {
    return source_->Seek(position);
  }
  [[nodiscard]] sink_runner::SourcePosition position() override { return source_->position(); }
  void Return(const sink_runner::SourcePosition& begin) override { source_->Return(begin); }
  void Settle(const sink_runner::SourcePosition& position) override { source_->Settle(position); }
  [[nodiscard]] Unsettled unsettled() const override { return source_->unsettled(); }
  [[nodiscard]] bool is_full() const override { return source_->is_full(); }
  [[nodiscard]] bool is_rationed() const override { return source_->is_rationed(); }
  void RequestAnother() override { source_->RequestAnother(); }
  void EndRationing() override { source_->EndRationing(); }
  bool Drain() override { return source_->Drain(); }
  [[nodiscard]] sink_runner::ReturnCost return_cost() const override {
    return source_->return_cost();
  }
  std::optional<std::string> FirstUnread() override { return source_->FirstUnread(); }
  void Stop() override { source_->Stop(); }
  Status Close() override { return source_->Close(); }

 private:
  const std::unique_ptr<sink_runner::RecordSource> source_;
  const ClientHost& machine_;
  SinkChecker& checker_;
};

}  // namespace

SimulatedInput::SimulatedInput(World* world, const SinkPlan* plan) : world_(*world), plan_(*plan) {
  if (plan_.source == SinkPlan::Source::kFile) {
    WriteFile();
  } else if (plan_.source == SinkPlan::Source::kPipe) {
    std::array<int, 2> ends{};
    SLUICE_CHECK(::pipe2(ends.data(), O_CLOEXEC | O_NONBLOCK) == 0, "a pipe can be made");
    reader_ = ends[0];
    writer_ = ends[1];
    buffer_bytes_ = world_.random.Pick<std::size_t>(0, 100, 1024);
    Produce();
  }
}

SimulatedInput::~SimulatedInput() {
  if (writer_ >= 0) ::close(writer_);
  if (reader_ >= 0) ::close(reader_);
}

void SimulatedInput::WriteFile() {
  if (reader_ < 0) reader_ = ::memfd_create("records", MFD_CLOEXEC);
  writer_ = ::open(path().c_str(), O_WRONLY | O_TRUNC | O_CLOEXEC);
  for (const PlannedRecord& record : plan_.records) buffer_.append(record.text).append("\n");
  CloseWriter();
}

std::string SimulatedInput::path() const { return fmt::format("/proc/self/fd/{}", reader_); }

void SimulatedInput::Produce() {
  if (is_stopped_) return;
  const std::size_t count = plan_.records.size();
  for (auto burst = world_.random.Pick(1, 1, 1, 20); burst > 0 && produced_ < count; --burst) {
    buffer_.append(plan_.records[produced_++].text).append("\n");
  }
  Flush(buffer_.size() - (buffer_bytes_ == 0 ? 0 : buffer_.size() % buffer_bytes_));
  const Duration pause = world_.scenario.period * 10 / static_cast<std::int64_t>(count);
  world_.At(world_.now() + world_.random.UpTo(pause),
            [this, count] { produced_ < count ? Produce() : CloseWriter(); });
}

void SimulatedInput::StopWriter() {
  is_stopped_ = true;
  world_.At(world_.now() + world_.random.UpTo(kFlushDelayMax), [this] { CloseWriter(); });
}

void SimulatedInput::Flush(std::size_t bytes) {
  SLUICE_CHECK(std::cmp_equal(::write(writer_, buffer_.data(), bytes), bytes), "the records fit");
  buffer_.erase(0, bytes);
  written_bytes_ += bytes;
}

void SimulatedInput::CloseWriter() {
  if (writer_ < 0) return;
  Flush(buffer_.size());
  ::close(std::exchange(writer_, -1));
}

void SimulatedInput::Describe(RunEnd* end) const {
  if (plan_.source != SinkPlan::Source::kPipe) return;
  int waiting = 0;
  SLUICE_CHECK(::ioctl(reader_, FIONREAD, &waiting) == 0, "a pipe has a size");
  const std::size_t taken_bytes = written_bytes_ - static_cast<std::size_t>(waiting);
  end->produced = produced_;
  for (std::size_t begin = 0; begin < taken_bytes; ++end->first_unread) {
    begin += plan_.records[end->first_unread].text.size() + 1;
  }
}

std::unique_ptr<sink_runner::RecordSource> Observe(
    std::unique_ptr<sink_runner::RecordSource> source, const ClientHost* machine,
    SinkChecker* checker) {
  return std::make_unique<ObservedSource>(std::move(source), machine, checker);
}

}  // namespace sluice::sim::consumers
