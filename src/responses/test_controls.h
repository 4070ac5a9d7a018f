// SPDX-License-Identifier: Apache-2.0
#pragma once

// The responses of the admin API about virtual time and fault injection.

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "responses/fields.h"

namespace sluice::responses {

/// `time`
struct ServerTime {
  std::string now;
  bool virtual_ = false;  // NOLINT(readability-identifier-naming): the name is a keyword
  SLUICE_RESPONSE_FIELDS(now, virtual_);
};

/// `time:advance`
struct AdvancedTime {
  std::string now;
  std::string advanced_by;
  SLUICE_RESPONSE_FIELDS(now, advanced_by);
};

struct UnfinishedWork {
  /// The full name of a queue, a job or a subscription.
  std::string name;
  /// The number of its tasks, runs or messages that a handler has received and not finished.
  std::int64_t count = 0;
  SLUICE_RESPONSE_FIELDS(name, count);
};

/// `time:run`
struct TimeRun {
  /// Whether all the time has passed and all due work is done. It is false after a timeout.
  bool finished = false;
  /// The time that the clock has reached.
  std::string now;
  /// How far the clock has moved, such as 3d.
  std::string advanced_by;
  /// How much further the clock must move before more work can be due. It is missing if no work
  /// waits for a time, and after a timeout.
  std::optional<std::string> next_due_in;
  /// After a timeout, up to 100 resources whose handlers the call was waiting for.
  std::vector<UnfinishedWork> waiting_for;
  /// After a timeout, how far the call got and what it was waiting for, in words.
  std::optional<std::string> summary;
  /// Only shards get this from each other. It changes whenever the shard's data changes.
  std::optional<std::uint64_t> revision;
  SLUICE_RESPONSE_FIELDS(finished, now, advanced_by, next_due_in, waiting_for, summary, revision);
};

/// `POST faults`
struct Fault {
  std::uint64_t id = 0;
  std::string method;
  std::string when;
  std::string action;
  double probability = 0;
  std::uint64_t hits = 0;
  std::optional<std::string> resource;
  std::optional<std::uint64_t> count;
  std::optional<std::string> lasts;
  std::optional<std::string> ends_at;
  std::optional<std::string> code;
  std::optional<std::string> message;
  std::optional<std::string> duration;
  SLUICE_RESPONSE_FIELDS(id, method, when, action, probability, hits, resource, count, lasts,
                         ends_at, code, message, duration);
};

/// `GET faults`
struct Faults {
  std::vector<Fault> faults;
  std::uint64_t calls_held = 0;
  SLUICE_RESPONSE_FIELDS(faults, calls_held);
};

/// `DELETE faults`
struct RemovedFaults {
  std::uint64_t removed = 0;
  SLUICE_RESPONSE_FIELDS(removed);
};

struct DisabledQueue {
  std::string queue;
  std::string state;
  SLUICE_RESPONSE_FIELDS(queue, state);
};

}  // namespace sluice::responses
