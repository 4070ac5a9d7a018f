// SPDX-License-Identifier: Apache-2.0
#pragma once

// The input of the simulated `sluice sink`. The file and the pipe are the kernel's, so that the
// real FileSource reads them. One thread uses both ends, which keeps a run deterministic.

#include <cstddef>
#include <memory>
#include <optional>
#include <string>

#include "sim/consumer/host.h"
#include "sim/consumer/source_checker.h"
#include "sink_runner/sources/record_source.h"

namespace sluice::sim::consumers {

/// A file with all records of the plan, or a pipe with the program that writes them. That program
/// buffers its output, and so also writes parts of lines.
class SimulatedInput {
 public:
  SimulatedInput(World* world, const SinkPlan* plan);
  SimulatedInput(const SimulatedInput&) = delete;
  SimulatedInput& operator=(const SimulatedInput&) = delete;
  ~SimulatedInput();

  [[nodiscard]] std::string path() const;
  /// Replaces the file by one with the plan's present records.
  void WriteFile();
  /// The writer produces no further record, and soon flushes its buffer and exits.
  void StopWriter();
  /// Fills in what the pipe has given to the sink.
  void Describe(RunEnd* end) const;

 private:
  void Produce();
  void Flush(std::size_t bytes);
  void CloseWriter();

  World& world_;
  const SinkPlan& plan_;
  int reader_ = -1;
  int writer_ = -1;
  std::size_t buffer_bytes_ = 0;  // of the writer
  std::string buffer_;
  std::size_t produced_ = 0;
  std::size_t written_bytes_ = 0;
  bool is_stopped_ = false;
};

/// Tells the checker what the sink takes from `source`, and lets simulated time pass while the sink
/// reads.
[[nodiscard]] std::unique_ptr<sink_runner::RecordSource> Observe(
    std::unique_ptr<sink_runner::RecordSource> source, const ClientHost* machine,
    SinkChecker* checker);

}  // namespace sluice::sim::consumers
