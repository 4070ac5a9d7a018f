// SPDX-License-Identifier: Apache-2.0
#pragma once

// A gRPC server through which producers in any language can queue keys. It implements
// chainguard.workqueue.WorkqueueService, where Process queues a key and GetKeyState returns a key's
// state. When Process returns OK, the key is in the store.
//
// Both calls are idempotent, and clients should retry them after UNAVAILABLE and
// RESOURCE_EXHAUSTED. The same address also serves gRPC health checks, and `/healthz` and
// `/metrics` over HTTP.
//
// Threading: any thread may call the receiver.
// Ownership: the queue must outlive the receiver.
// Failure: Start returns INVALID_ARGUMENT for a bad address or TLS file, and ALREADY_EXISTS if the
// port is in use. It returns FAILED_PRECONDITION if the address would serve other machines in
// plaintext and ListenOptions does not allow that.

#include <cstddef>
#include <functional>
#include <memory>
#include <string>

#include "sluice/workqueue/listen_options.h"
#include "sluice/workqueue/queue.h"

namespace sluice::workqueue {

struct ReceiverOptions {
  ListenOptions listen;
  std::size_t threads = 32;  // the maximum number of concurrent requests to the store
  /// The minimum time between two writes of the same key. Requests that arrive in between are
  /// combined into one write, because Cloud Storage allows only one change per second to each
  /// object.
  Duration write_interval = absl::Seconds(1);
  /// Returns the content of `/metrics`, in Prometheus' text format. If it is unset, that page does
  /// not exist.
  std::function<std::string()> metrics;
};

class Receiver {
 public:
  static StatusOr<std::unique_ptr<Receiver>> Start(WorkQueue* queue,
                                                   const ReceiverOptions& options);
  ~Receiver();

  /// Returns the address on which the receiver listens. If you asked for port 0, it has the port
  /// that the system chose.
  [[nodiscard]] const std::string& address() const;
  /// Stops accepting calls, and waits until the calls in flight have completed.
  void Stop();

 private:
  class Service;

  explicit Receiver(std::unique_ptr<Service> service);
  const std::unique_ptr<Service> service_;
};

}  // namespace sluice::workqueue
