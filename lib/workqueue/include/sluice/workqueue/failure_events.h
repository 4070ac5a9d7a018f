// SPDX-License-Identifier: Apache-2.0
#pragma once

// Reports each failed run to an HTTP endpoint, as a CloudEvents 1.0 event in JSON. The event's type
// and data are the same as in Chainguard's Go work queue (see docs/clients/workqueue.md). To use
// it, call Report from DispatcherOptions::on_failure.
//
// Events never delay a dispatcher. If kPendingMax events are already waiting or being sent, a new
// event is discarded. A failed request is retried a few times.
//
// Threading: any thread may call Report, which does not block.
// Ownership: the destructor sends the remaining events, but starts no new request once kDrainLimit
// has passed.

#include <cstddef>
#include <functional>
#include <memory>
#include <string>

#include "sluice/status.h"
#include "sluice/workqueue/handler.h"

namespace sluice::workqueue {

class FailureEvents {
 public:
  static constexpr std::size_t kPendingMax = 100;
  static constexpr Duration kDrainLimit = absl::Seconds(5);

  /// A function that sends `body` to the endpoint and waits for the response. If it returns an
  /// error of any kind, the request is retried.
  using Post = std::function<Status(const std::string& body)>;

  /// `source` is the name of the queue, which becomes the source of the events. If it is empty,
  /// "workqueue" is used.
  FailureEvents(const std::string& source, Post post);
  ~FailureEvents();

  void Report(const FailureEvent& failure);
  /// Returns the number of events that were discarded or could not be delivered.
  [[nodiscard]] std::size_t lost() const;

 private:
  class Sender;
  const std::unique_ptr<Sender> sender_;
};

}  // namespace sluice::workqueue
