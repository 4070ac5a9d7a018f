// SPDX-License-Identifier: Apache-2.0
#pragma once

// Makes the gRPC client through which a sink calls Cloud Tasks or Sluice. The client reads its key
// file and opens its channels only when you open the first writer or committer that needs them, so
// building a sink has no side effects. A writer accepts records, and with exactly-once delivery a
// committer creates their tasks later (see host.h).
//
//   const SinkClient client = MakeClient(sink.settings());
//   auto writer = sink.OpenWriter(host, client);
//
// If your program has its own connections, fill in a SinkClient yourself instead. MakeClient is in
// the library sluice_sink_client, which depends on lib/gcp. If you do not use MakeClient, you need
// neither library.
//
// Threading: do not open two writers or committers from the same client at the same time. Once they
// are open, the rules in their own headers apply.
// Failure: opening fails with FAILED_PRECONDITION if settings exclude each other. Every failure to
// load a key file has the same message, which contains neither the path nor the content of the
// file.

#include <functional>
#include <string_view>

#include "sluice/env/monotonic_clock.h"
#include "sluice/sink/order_key.h"
#include "sluice/sink/sink_settings.h"
#include "sluice/sink/staged/retention.h"
#include "sluice/sink/task_creator.h"

namespace sluice::sink {

/// The factories with which writers and committers open their access to the service. If you call a
/// factory yourself, you must also close the object that it returns.
struct SinkClient {
  TaskCreatorFactory make_creator;
  /// Opens the reader that finds out how long a queue keeps task names, which exactly-once delivery
  /// relies on to reject duplicates. It is null for an emulator, which does not report this.
  RetentionReaderFactory make_reader;
  /// Whether the service is Google's. If it is, opening a writer also checks the serializer's
  /// settings against Google's stricter rules.
  bool is_google = false;
  /// Tells writers and committers whether a queue is ordered (see order_key.h). The check from
  /// MakeClient asks a Sluice server once about each queue, which can block for two seconds. A
  /// queue counts as ordered until the server has answered. If the check is null, all tasks are
  /// created concurrently.
  OrderCheck keeps_order = nullptr;
  /// Asks the same question and shares its answers with `keeps_order`, but returns the last error
  /// until the server has answered. It is for a host that must not act on a guess.
  std::function<StatusOr<bool>(const QueueDestination&)> read_order = nullptr;
};

/// Makes a client from the settings of a sink. Everything that you open with the client shares one
/// channel pool, and must not outlive `clock`. `warn` is called, on any thread, if closing had to
/// cancel calls or the server does not tell whether a queue is ordered. If `warn` is null, the
/// warning goes to standard error.
[[nodiscard]] SinkClient MakeClient(SinkSettings settings, const env::MonotonicClock& clock,
                                    std::function<void(std::string_view)> warn = nullptr);

/// Makes a client that uses the system's monotonic clock. Use this overload unless you set
/// HostServices::monotonic_clock.
[[nodiscard]] SinkClient MakeClient(SinkSettings settings,
                                    std::function<void(std::string_view)> warn = nullptr);

}  // namespace sluice::sink
