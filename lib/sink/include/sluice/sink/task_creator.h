// SPDX-License-Identifier: Apache-2.0
#pragma once

// The interface through which writers and committers create tasks. Implementations neither retry
// nor classify errors: each call has one result.
//
// Threading: `Create`, `Close` and `Cancel` are called from the task thread. `done` may run on any
// thread, also inside `Create`, and after `Close`.

#include <google/cloud/tasks/v2/cloudtasks.pb.h>

#include <functional>
#include <memory>
#include <optional>
#include <string_view>

#include "absl/functional/any_invocable.h"
#include "sluice/env/monotonic_clock.h"
#include "sluice/sink/failure.h"
#include "sluice/status.h"

namespace sluice::sink {

/// A call in progress. Destroying this neither cancels the call nor waits for it.
class PendingCreate {
 public:
  virtual ~PendingCreate() = default;
  /// Requests cancellation. `done` still runs, with the result or the cancellation, whichever is
  /// first.
  virtual void Cancel() = 0;
};

/// Empty when the task was created.
using CreateOutcome = std::optional<Failure>;
using CreateDone = absl::AnyInvocable<void(CreateOutcome)>;

/// Sends CreateTask calls. MakeClient provides one over gRPC; a host or a test may implement its
/// own.
class TaskCreator {
 public:
  virtual ~TaskCreator() = default;

  /// Starts a call. `request` need not outlive this function. The default deadline is 20 s. `done`
  /// runs exactly once, or never if this function returns an error. The returned handle may be null
  /// if there is nothing to cancel.
  [[nodiscard]] virtual StatusOr<std::unique_ptr<PendingCreate>> Create(
      const google::cloud::tasks::v2::CreateTaskRequest& request,
      std::optional<env::MonotonicTime> deadline, CreateDone done) = 0;

  /// The same for a serialized task. The default implementation parses it and calls `Create`;
  /// override it to send the bytes directly. Errors: also DATA_LOSS if the bytes are not a valid
  /// task.
  [[nodiscard]] virtual StatusOr<std::unique_ptr<PendingCreate>> CreateEncoded(
      std::string_view parent, std::string_view task, std::optional<env::MonotonicTime> deadline,
      CreateDone done);

  /// While it is corked, creates may be buffered, and are sent together when it is uncorked or
  /// closed. Uncork it before waiting for a result.
  virtual void Cork() {}
  virtual void Uncork() {}

  /// Closes the client. Calls in progress may still complete. Further calls have no effect.
  virtual Status Close() = 0;
};

/// Opens a TaskCreator.
using TaskCreatorFactory = std::function<StatusOr<std::unique_ptr<TaskCreator>>()>;

}  // namespace sluice::sink
