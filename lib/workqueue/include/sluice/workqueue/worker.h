// SPDX-License-Identifier: Apache-2.0
#pragma once

// A gRPC server that runs a handler for the keys of a work queue. The keys come from a dispatcher
// in another process. It implements the method Process of chainguard.workqueue.WorkqueueService, so
// both `sluice work dispatch` and the dispatchers of Chainguard's Go work queue can call it.
//
//   const auto worker = Worker::Start(handler, {.listen = {.address = "0.0.0.0:8080"}});
//   ...                   // until SIGTERM
//   (*worker)->Drain();
//
// If the dispatcher loses its lease on the key or times out, or its connection closes, the call is
// cancelled, and a stop is requested on Run::stop and Run::lost. The handler must then return,
// because the key may soon run elsewhere. If the handler throws an exception, the run counts as
// failed.
//
// The same address also serves gRPC health checks, and `/healthz` over HTTP.
//
// Threading: the handler runs on several threads at once. Any thread may call the worker.
// Failure: Start returns INVALID_ARGUMENT for a bad address or TLS file or a concurrency of 0, and
// ALREADY_EXISTS if the port is in use. It returns FAILED_PRECONDITION if the address would serve
// other machines in plaintext and ListenOptions does not allow that.

#include <cstddef>
#include <memory>
#include <string>

#include "sluice/status.h"
#include "sluice/workqueue/handler.h"
#include "sluice/workqueue/listen_options.h"

namespace sluice::workqueue {

struct WorkerOptions {
  ListenOptions listen;
  /// The maximum number of handler calls at the same time. Further keys wait for their turn.
  std::size_t concurrency = 16;
  /// How long Drain waits for running handlers before it responds to the dispatcher without them.
  Duration drain_limit = absl::Seconds(3);
};

class Worker {
 public:
  static StatusOr<std::unique_ptr<Worker>> Start(Handler handler, const WorkerOptions& options);
  /// Calls Drain, and then waits for any handlers that are still running.
  ~Worker();

  /// Returns the address on which the worker listens. If you asked for port 0, it has the port that
  /// the system chose.
  [[nodiscard]] const std::string& address() const;

  /// Shuts the worker down. The shutdown does not count against the attempt limit of any key. It
  /// tells the handlers to stop, and returns once every call has a response. A key runs again after
  /// 15 to 45 seconds if its handler had not started, fails during the shutdown, or is still
  /// running after `drain_limit`. Calling Drain again is harmless.
  void Drain();

 private:
  class Service;

  explicit Worker(std::unique_ptr<Service> service);
  const std::unique_ptr<Service> service_;
};

}  // namespace sluice::workqueue
