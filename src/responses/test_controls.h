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
