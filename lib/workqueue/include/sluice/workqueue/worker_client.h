// SPDX-License-Identifier: Apache-2.0
#pragma once

// Lets a dispatcher run its keys on another machine. Call WorkerClient::Process from the
// dispatcher's handler to send each key to a worker, a gRPC server that runs the real handler (see
// worker.h). The worker may be behind a load balancer.
//
// Normally, the worker's response is the outcome of the run. These cases have no response:
//
// - If no worker can be reached, the key has not run yet, so Process keeps trying. After
//   `unreachable_max`, the run counts as failed.
// - If the connection closes during the run, the handler may still be running, so the outcome is
//   Outcome::Kind::kUnknown.
// - If the run is told to stop, the call is cancelled after `grace`, or immediately if this process
//   has lost its lease on the key. The worker then tells its handler to stop.
//
// Threading: any thread may call Process, which blocks.
// Ownership: the client must outlive all calls to Process.

#include <functional>
#include <memory>
#include <string>

#include "sluice/gcp/credentials.h"
#include "sluice/status.h"
#include "sluice/workqueue/handler.h"

namespace sluice::workqueue {

struct WorkerClientOptions {
  /// The worker's address, as `https://HOST[:PORT]` or `http://HOST:PORT`. By default, calls over
  /// https carry an ID token from the application default credentials, as Cloud Run requires.
  std::string url;
  /// The audience of the ID tokens. If it is empty, the URL is used.
  std::string audience;
  /// Whether calls over https carry ID tokens.
  bool has_id_tokens = true;
  /// A PEM file with the certificates to trust. If it is empty, the system's are trusted.
  std::string tls_root_file;
  /// The time limit for one run. A run that takes longer counts as failed.
  Duration timeout = absl::InfiniteDuration();
  Duration grace = absl::Seconds(5);
  Duration unreachable_max = absl::Minutes(1);
  /// Returns the time on the queue's clock (ObjectStore::Now), from which the delays of
  /// Outcome::next_keys are counted. If it is unset, the system clock is used.
  std::function<Time()> now;
  /// The token or client certificate with which to authenticate when ID tokens are not used.
  gcp::ClientIdentity identity = {};
};

class WorkerClient {
 public:
  /// Creates a client without connecting to the worker.
  /// Errors: INVALID_ARGUMENT for a bad URL; FAILED_PRECONDITION if ID tokens are needed and no
  /// credentials can provide them; NOT_FOUND if `tls_root_file` does not exist.
  static StatusOr<std::unique_ptr<WorkerClient>> Make(const WorkerClientOptions& options);
  ~WorkerClient();

  [[nodiscard]] Outcome Process(const Run& run);

 private:
  class Channel;

  WorkerClient(std::unique_ptr<Channel> channel, WorkerClientOptions options);

  const WorkerClientOptions options_;
  const std::unique_ptr<Channel> channel_;
};

}  // namespace sluice::workqueue
