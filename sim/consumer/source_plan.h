// SPDX-License-Identifier: Apache-2.0
#pragma once

// What one seed of the simulation of `sluice sink` decides in advance: the source, the options and
// the records. Values only.

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "sim/consumer/scenario.h"
#include "sink_runner/options/options.h"

namespace sluice::sim::consumers {

inline constexpr const char* kDeadLetterPath = "/sink/failed";
inline constexpr const char* kCheckpointPath = "/sink/checkpoints";

enum class Flaw : std::uint8_t { kNone, kNotJson, kLacksField, kRefused, kUnknownSecret };

struct PlannedRecord {
  Flaw flaw = Flaw::kNone;
  std::string key;  // its ordering key, and with `has_task_keys` also the Sluice-Key of its task
  std::string text;
};

struct SinkPlan {
  enum class Source : std::uint8_t { kFile, kPipe, kPubSub };

  Source source = Source::kFile;
  std::string policy;  // on-failure
  bool has_guard = true;
  bool has_checkpoints = false;
  bool is_exactly_once = false;
  bool has_task_ids = false;
  bool has_task_keys = false;
  bool is_queue_ordered = false;
  bool has_batches = true;       // a server in strict mode refuses ordered batches
  bool counts_attempts = false;  // the subscription has a dead letter policy
  int in_flight_max = 0;
  std::vector<PlannedRecord> records;

  [[nodiscard]] bool keeps_dead_letters() const { return policy.starts_with("dead-letter"); }
  [[nodiscard]] bool starts_over() const { return source == Source::kFile && !has_checkpoints; }
  /// Whether a record is bad in a way that the sink can see without the server.
  [[nodiscard]] bool has_visible_flaw() const;
  /// Corrects those records.
  void CorrectVisibleFlaws();
  [[nodiscard]] std::string ToString() const;
};

/// What happens to one run of the process.
struct RunPlan {
  /// A wrong option, which makes every record fail.
  enum class Mistake : std::uint8_t { kNone, kInTemplate, kInServiceAccount };
  enum class Signal : std::uint8_t { kNone, kStop, kKill };
  enum class Trouble : std::uint8_t { kNone, kShortOutage, kLongOutage, kDenial, kLostResponses };

  Mistake mistake = Mistake::kNone;
  Signal signal = Signal::kNone;
  Duration signal_after;
  /// The writer of a pipe gets the stop too, flushes its buffer, and exits.
  bool stops_writer = false;
  Trouble trouble = Trouble::kNone;
  Duration trouble_after;

  [[nodiscard]] std::string ToString() const;
};

[[nodiscard]] Scenario MakeSinkScenario(Random& random);
[[nodiscard]] SinkPlan MakeSinkPlan(const Scenario& scenario, Random& random);
[[nodiscard]] RunPlan MakeRunPlan(const SinkPlan& plan, const Scenario& scenario, Random& random);
/// The options of the command. `path` is that of the file or pipe.
[[nodiscard]] sink_runner::RunnerOptions OptionsOf(const SinkPlan& plan, const RunPlan& run,
                                                   const std::string& path);

}  // namespace sluice::sim::consumers
