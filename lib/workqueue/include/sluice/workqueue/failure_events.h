// SPDX-License-Identifier: Apache-2.0
#pragma once

// Sends an event for each failed run to an HTTP endpoint, as CloudEvents 1.0 in JSON. Type and data
// are those of the Go work queue (docs/reference/workqueue.md).
//
// Events never delay a dispatcher: at most kPendingMax wait or are being sent, others are
// discarded. A failed request is retried a few times.
//
// Threading: any thread; Report does not block.
// Ownership: the destructor sends the remaining events, but starts no request after kDrainLimit.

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

  /// Sends the body of a request to the endpoint, and waits for the response. Any error is retried.
  using Post = std::function<Status(const std::string& body)>;

  /// `source`: the name of the queue; empty: "workqueue".
  FailureEvents(const std::string& source, Post post);
  ~FailureEvents();

  void Report(const FailureEvent& failure);
  /// Events that were not delivered.
  [[nodiscard]] std::size_t lost() const;

 private:
  class Sender;
  const std::unique_ptr<Sender> sender_;
};

}  // namespace sluice::workqueue
