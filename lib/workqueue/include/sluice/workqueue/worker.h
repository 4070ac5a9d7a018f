// SPDX-License-Identifier: Apache-2.0
#pragma once

// Runs the keys that dispatchers send: serves Process of chainguard.workqueue.WorkqueueService with
// a handler. `sluice work dispatch` and dispatchers of the Go work queue can call it.
//
//   const auto worker = Worker::Start(handler, {.listen = {.address = "0.0.0.0:8080"}});
//   ...                   // until SIGTERM
//   (*worker)->Drain();
//
// Run::stop and Run::lost are requested when the call is cancelled: the dispatcher has lost the key
// or timed out, or its connection closed. The key may run elsewhere soon, so the handler must end.
// An exception that leaves the handler is a failure.
//
// The address also has gRPC health checks, and `/healthz` over HTTP.
//
// Threading: the handler runs on several threads at once; the rest from any thread.
// Failure: of Start: INVALID_ARGUMENT for an address or a TLS file; FAILED_PRECONDITION for an
// address that would serve other machines in plain text; ALREADY_EXISTS for a port in use.

#include <cstddef>
#include <memory>
#include <string>

#include "sluice/status.h"
#include "sluice/workqueue/handler.h"
#include "sluice/workqueue/listen_options.h"

namespace sluice::workqueue {

struct WorkerOptions {
  ListenOptions listen;
  std::size_t concurrency = 16;  // runs at the same time; others wait
  /// How long Drain waits for handlers before it responds in their place.
  Duration drain_limit = absl::Seconds(3);
};

class Worker {
 public:
  static StatusOr<std::unique_ptr<Worker>> Start(Handler handler, const WorkerOptions& options);
  /// Waits for handlers that are still running after Drain.
  ~Worker();

  /// With the port that the system chose for port 0.
  [[nodiscard]] const std::string& address() const;

  /// Shuts down without costing any key an attempt: tells the handlers to stop, and returns when
  /// all calls have a response. Keys whose handler failed meanwhile, is still running, or had not
  /// started run again after 15 to 45 seconds. Idempotent.
  void Drain();

 private:
  class Service;

  explicit Worker(std::unique_ptr<Service> service);
  const std::unique_ptr<Service> service_;
};

}  // namespace sluice::workqueue
