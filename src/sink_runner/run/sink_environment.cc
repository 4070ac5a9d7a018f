// SPDX-License-Identifier: Apache-2.0
#include "sink_runner/run/sink_environment.h"

#include "env/posix/file_system.h"
#include "env/thread_pool.h"
#include "sink_runner/options/sink_settings.h"
#include "sluice/env/system.h"

namespace sluice::sink_runner {

StatusOr<SinkEnvironment> RealSinkEnvironment(const RunnerOptions& options,
                                              const env::Warnings::Receiver& warn) {
  static const env::SteadyClock kClock;
  SLUICE_ASSIGN_OR_RETURN(const sink::SinkSettings settings, ToSinkSettings(options));
  return SinkEnvironment{.client = sink::MakeClient(settings, warn),
                         .make_topic = &sink::MakePubSubDeadLetterQueue,
                         .make_mailbox = [] { return std::make_shared<sink::ThreadMailbox>(); },
                         .make_thread =
                             [] {
                               return std::make_unique<env::ThreadPool>(
                                   env::ThreadPool::Options{.name = "dead-letters"});
                             },
                         .files = std::make_shared<env::PosixFileSystem>(),
                         .clock = &kClock};
}

}  // namespace sluice::sink_runner
