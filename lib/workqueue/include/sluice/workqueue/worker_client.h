// SPDX-License-Identifier: Apache-2.0
#pragma once

// A handler for dispatchers that runs keys on another machine: it calls Process of a worker (see
// worker.h), which may be behind a load balancer.
//
// The worker's response is the outcome. Without one:
//
// - No worker can be reached: the key waits here until one can, since it has not run yet; after
//   `unreachable_max` the run has failed.
// - The connection closes during the run, which may continue: the outcome is unknown.
// - The run must stop: the call is cancelled after `grace`, or immediately if the key is
//   lost. The worker tells its handler.
//
// Threading: any thread; Process blocks. Ownership: the client outlives its runs.

#include <functional>
#include <memory>
#include <string>

#include "sluice/gcp/credentials.h"
#include "sluice/status.h"
#include "sluice/workqueue/handler.h"

namespace sluice::workqueue {

struct WorkerClientOptions {
  /// `https://HOST[:PORT]` or `http://HOST:PORT`. Calls over https have an ID token of the
  /// application default credentials, as services on Cloud Run ask for.
  std::string url;
  std::string audience;                         // of the ID tokens; empty: the URL
  bool has_id_tokens = true;                    // over https
  std::string tls_root_file;                    // trusted certificates, PEM; empty: the system's
  Duration timeout = absl::InfiniteDuration();  // a run that takes longer has failed
  Duration grace = absl::Seconds(5);
  Duration unreachable_max = absl::Minutes(1);
  /// The store's time, from which the delays of next keys are counted. Unset: the system's.
  std::function<Time()> now;
  gcp::ClientIdentity identity = {};  // without ID tokens
};

class WorkerClient {
 public:
  /// Does not connect. Errors: INVALID_ARGUMENT for the URL; FAILED_PRECONDITION without
  /// credentials that have ID tokens; NOT_FOUND for `tls_root_file`.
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
