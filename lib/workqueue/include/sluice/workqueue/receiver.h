// SPDX-License-Identifier: Apache-2.0
#pragma once

// Takes keys for a queue over gRPC: Process of chainguard.workqueue.WorkqueueService queues a key,
// and GetKeyState returns its state. A key is in the store when its call returns OK.
//
// Clients should retry after UNAVAILABLE and RESOURCE_EXHAUSTED: calls are idempotent. The
// address also has gRPC health checks, and `/healthz` and `/metrics` over HTTP.
//
// Threading: any thread. Ownership: the queue must outlive the receiver.
// Failure: INVALID_ARGUMENT for an address or a TLS file; FAILED_PRECONDITION for an address that
// would serve other machines in plain text; ALREADY_EXISTS for a port in use.

#include <cstddef>
#include <functional>
#include <memory>
#include <string>

#include "sluice/workqueue/listen_options.h"
#include "sluice/workqueue/queue.h"

namespace sluice::workqueue {

struct ReceiverOptions {
  ListenOptions listen;
  std::size_t threads = 32;  // requests to the store at the same time
  /// Requests for one key within this time are one write. Cloud Storage takes one change of an
  /// object a second.
  Duration write_interval = absl::Seconds(1);
  std::function<std::string()> metrics;  // in Prometheus' text format; may be unset
};

class Receiver {
 public:
  static StatusOr<std::unique_ptr<Receiver>> Start(WorkQueue* queue,
                                                   const ReceiverOptions& options);
  ~Receiver();

  /// With the port that the system chose for port 0.
  [[nodiscard]] const std::string& address() const;
  /// Accepts no more calls, and returns when those in flight have completed.
  void Stop();

 private:
  class Service;

  explicit Receiver(std::unique_ptr<Service> service);
  const std::unique_ptr<Service> service_;
};

}  // namespace sluice::workqueue
