// SPDX-License-Identifier: Apache-2.0
#pragma once

// The long-running operation of a batch call: which tasks were created, and which requests failed.
//
// Plain values; any thread.

#include <cstdint>
#include <string>
#include <vector>

#include "base/names.h"
#include "base/operation_name.h"
#include "sluice/time.h"

namespace sluice::core {

/// How long an operation is stored. A repeated call with its id changes nothing in that time.
inline constexpr Duration kOperationTtl = absl::Hours(24);

struct Operation {
  enum class Kind : std::uint8_t { kCreateTasks = 1, kDeleteTasks = 2 };
  enum class Api : std::uint8_t { kV2 = 1, kV2Beta3 = 2 };  // the version of the call
  struct Created {
    std::string task_id;
    Time create_time;
    Time schedule_time;  // of the first attempt
    friend bool operator==(const Created&, const Created&) = default;
  };
  struct Failure {
    std::uint32_t index = 0;  // of the request in the batch
    std::int32_t code = 0;    // google.rpc.Code
    std::string message;
    friend bool operator==(const Failure&, const Failure&) = default;
  };

  QueueName queue;           // its location is the operation's
  std::string operation_id;  // empty in a command: one is generated
  Kind kind = Kind::kCreateTasks;
  Api api = Api::kV2;
  Time start_time;
  Time end_time;
  std::uint32_t request_count = 0;
  std::vector<Created> created;   // in the order of the requests; kCreateTasks
  std::vector<Failure> failures;  // by index
  /// Not stored: a key of its queue has been erased since, so no cached response may be returned.
  bool precedes_erasure = false;
  friend bool operator==(const Operation&, const Operation&) = default;

  [[nodiscard]] OperationName name() const { return {queue.location, operation_id}; }
};

}  // namespace sluice::core
