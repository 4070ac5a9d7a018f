// SPDX-License-Identifier: Apache-2.0
#pragma once

// The gRPC client of a sink, made from its settings. It reads the key file and opens channels when
// the first writer or committer is opened, so that building a sink has no side effects.
//
//   const SinkClient client = MakeClient(sink.settings());
//   auto writer = sink.OpenWriter(host, client);
//
// A host with its own connections passes its own SinkClient instead. MakeClient is in the library
// sluice_sink_client, which depends on lib/gcp; the rest of the sink does not.
//
// Threading: open one writer or committer at a time; the opened objects follow their own
// interfaces.
// Failure: FAILED_PRECONDITION for settings that exclude each other. All failures to load a key
// file have the same message, without its path or content.

#include <functional>
#include <string_view>

#include "sluice/env/monotonic_clock.h"
#include "sluice/sink/sink_settings.h"
#include "sluice/sink/staged/retention.h"
#include "sluice/sink/task_creator.h"

namespace sluice::sink {

/// Factories for what writers and committers need of a client. The caller closes what it opens.
struct SinkClient {
  TaskCreatorFactory make_creator;
  /// Null for an emulator, which does not report how long it keeps task names.
  RetentionReaderFactory make_reader;
  /// The service is Google's, so that its stricter rules are checked when a writer is opened.
  bool is_google = false;
};

/// All opened objects share one channel pool. `clock` must outlive them. `warn` is called on any
/// thread when closing had to cancel calls; without it warnings go to standard error.
[[nodiscard]] SinkClient MakeClient(SinkSettings settings, const env::MonotonicClock& clock,
                                    std::function<void(std::string_view)> warn = nullptr);

/// The same with the system's monotonic clock, for hosts that do not replace it.
[[nodiscard]] SinkClient MakeClient(SinkSettings settings,
                                    std::function<void(std::string_view)> warn = nullptr);

}  // namespace sluice::sink
