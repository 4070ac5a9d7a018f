// SPDX-License-Identifier: Apache-2.0
#pragma once

// How the outcome of a run is written in the protocol of the work queue
// (proto/chainguard/workqueue), for workers and dispatchers.
//
// Threading: pure functions, any thread.
// Failure: an invalid response is a failed run. Numbers from the peer are clamped.

#include <chainguard/workqueue/workqueue.pb.h>

#include <cstdint>
#include <string>
#include <string_view>

#include "net/grpc_wire.h"
#include "sluice/workqueue/handler.h"
#include "sluice/workqueue/options.h"

namespace sluice::workqueue {

namespace wire = chainguard::workqueue;

inline constexpr const char* kProcessPath = "/chainguard.workqueue.WorkqueueService/Process";
inline constexpr const char* kGetKeyStatePath =
    "/chainguard.workqueue.WorkqueueService/GetKeyState";
/// The metadata of a call to a worker that has Run::fencing_token.
inline constexpr const char* kFencingTokenHeader = "workqueue-fencing-token";

struct WorkerReply {
  net::GrpcStatus status;
  wire::ProcessResponse response;  // with the status OK
};

/// A worker's response for an outcome. `now` is the time from which the delays of next keys are
/// counted.
[[nodiscard]] WorkerReply ToReply(const Outcome& outcome, Time now);

/// The outcome that a worker's response stands for.
[[nodiscard]] Outcome ToOutcome(const net::GrpcStatus& status, std::string_view response, Time now);

/// A delay of zero or less is none.
[[nodiscard]] EnqueueOptions ToEnqueueOptions(std::int64_t priority, std::int64_t delay_seconds,
                                              Time now);

}  // namespace sluice::workqueue
