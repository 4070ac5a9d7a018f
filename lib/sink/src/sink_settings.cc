// SPDX-License-Identifier: Apache-2.0
#include "sluice/sink/sink_settings.h"

#include "base/google_host.h"
#include "base/names.h"
#include "blank.h"
#include "service_location.h"   // tidy: allow(include-cycle) only for the keys in errors
#include "sink_option_table.h"  // tidy: allow(include-cycle) only for the keys in errors
#include "sluice/time.h"

namespace sluice::sink {
namespace {

constexpr std::chrono::seconds kGoogleTimeoutMax{30};

}  // namespace

Status CheckKeyFilePath(std::string_view path) {
  if (IsBlank(path)) return InvalidArgument("{} must not be blank", kKeyFileKey);
  return {};
}

Status CheckFixedQueue(const QueueDestination* queue) {
  return queue == nullptr ? Status() : QueueName::Parse(queue->path()).status();
}

Status CheckClientSettings(const SinkSettings& settings) {
  if (settings.emulator_endpoint && settings.writer_options.channel_pool_size()) {
    return FailedPrecondition("{} and {} are mutually exclusive: an emulator has one channel",
                              KeyOf(&WriterOptions::Builder::set_channel_pool_size),
                              kEmulatorEndpointKey);
  }
  return CheckPlace(settings.emulator_endpoint, settings.endpoint,
                    settings.service_account_key_file);
}

bool UsesGoogle(const SinkSettings& settings) {
  return !settings.emulator_endpoint &&
         (!settings.endpoint || IsGoogleHost(settings.endpoint->address.host()));
}

Status CheckDeadlines(const SinkSettings& settings) {
  if (!UsesGoogle(settings) || !settings.staged_options ||
      settings.staged_options->request_timeout() <= kGoogleTimeoutMax) {
    return {};
  }
  return FailedPrecondition(
      "{} is {}; Google's Cloud Tasks rejects calls with a deadline of more than {}",
      KeyOf(&StagedOptions::Builder::set_request_timeout),
      absl::FormatDuration(absl::FromChrono(settings.staged_options->request_timeout())),
      absl::FormatDuration(absl::FromChrono(kGoogleTimeoutMax)));
}

Status CheckSettings(const SinkSettings& settings, bool has_fixed_queue) {
  SLUICE_RETURN_IF_ERROR(CheckClientSettings(settings));
  const bool is_staged = settings.guarantee == DeliveryGuarantee::kExactlyOnce;
  if (settings.staged_options && !is_staged) {
    return FailedPrecondition("staged_options require exactly-once delivery");
  }
  if (is_staged && !has_fixed_queue) {
    return FailedPrecondition("exactly-once delivery requires a fixed queue");
  }
  if (!is_staged) return {};
  if (settings.writer_options.startup_guard()) {
    return FailedPrecondition(
        "{} requires at-least-once delivery: with exactly-once every refused task fails the job",
        KeyOf(&WriterOptions::Builder::set_startup_guard));
  }
  const std::unique_ptr<FailedTaskHandler> handler = settings.make_handler();
  SLUICE_RETURN_IF_ERROR(CheckHandler(handler.get()));
  if (!handler->fails_job()) {
    return FailedPrecondition("exactly-once delivery requires the failed_task_handler FailJob");
  }
  return {};
}

std::vector<LineageDataset> DescribeLineage(const QueueDestination* fixed_queue) {
  if (fixed_queue == nullptr) return {};
  return {{.name_space =
               fmt::format("cloudtasks://{}/{}", fixed_queue->project(), fixed_queue->location()),
           .name = fixed_queue->queue(),
           .kind = "cloudtasks-queue",
           .identity = fixed_queue->ToString()}};
}

}  // namespace sluice::sink
