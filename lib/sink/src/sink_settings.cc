// SPDX-License-Identifier: Apache-2.0
#include "sluice/sink/sink_settings.h"

#include "base/google_host.h"
#include "base/names.h"
#include "blank.h"
#include "sluice/time.h"

namespace sluice::sink {
namespace {

constexpr std::chrono::seconds kGoogleTimeoutMax{30};

}  // namespace

Status CheckKeyFilePath(std::string_view path) {
  if (IsBlank(path)) return InvalidArgument("service_account_key_file must not be blank");
  return {};
}

Status CheckFixedQueue(const QueueDestination* queue) {
  return queue == nullptr ? Status() : QueueName::Parse(queue->path()).status();
}

Status CheckPlace(const std::optional<Endpoint>& emulator_endpoint,
                  const std::optional<ServiceEndpoint>& endpoint,
                  const std::optional<std::string>& service_account_key_file) {
  if (emulator_endpoint && service_account_key_file) {
    return FailedPrecondition(
        "service_account_key_file and emulator_endpoint exclude each other: an emulator gets no "
        "credentials");
  }
  if (emulator_endpoint && endpoint) {
    return FailedPrecondition("endpoint and emulator_endpoint exclude each other");
  }
  if (!endpoint) return {};
  if (endpoint->address.is_http() && (endpoint->is_tls || IsGoogleHost(endpoint->address.host()))) {
    return FailedPrecondition("the endpoint {} is plaintext, but {}; use https://",
                              endpoint->address.text(),
                              endpoint->is_tls ? "TLS was requested" : "Google requires TLS");
  }
  if (!service_account_key_file) return {};
  if (!endpoint->uses_tls()) {
    return FailedPrecondition(
        "service_account_key_file and a plaintext endpoint exclude each other: credentials need "
        "TLS");
  }
  if (!endpoint->tls_root_file.empty()) {
    return FailedPrecondition(
        "service_account_key_file and the root file of an endpoint exclude each other: calls with "
        "a key trust the system's certificates");
  }
  return {};
}

Status CheckClientSettings(const SinkSettings& settings) {
  if (settings.emulator_endpoint && settings.writer_options.channel_pool_size()) {
    return FailedPrecondition(
        "channel_pool_size and emulator_endpoint exclude each other: an emulator always gets one "
        "channel");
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
      "request_timeout is {}; Google's Cloud Tasks takes no call with a deadline of more than {}",
      absl::FormatDuration(absl::FromChrono(settings.staged_options->request_timeout())),
      absl::FormatDuration(absl::FromChrono(kGoogleTimeoutMax)));
}

Status CheckSettings(const SinkSettings& settings, bool has_fixed_queue) {
  SLUICE_RETURN_IF_ERROR(CheckClientSettings(settings));
  const bool is_staged = settings.guarantee == DeliveryGuarantee::kExactlyOnce;
  if (settings.staged_options && !is_staged) {
    return FailedPrecondition("staged_options need the delivery_guarantee exactly-once");
  }
  if (is_staged && !has_fixed_queue) {
    return FailedPrecondition("the delivery_guarantee exactly-once needs a fixed queue");
  }
  if (!is_staged) return {};
  if (settings.writer_options.startup_guard()) {
    return FailedPrecondition(
        "startup_guard needs the delivery_guarantee at-least-once: with exactly-once every refused "
        "task fails the job");
  }
  const std::unique_ptr<FailedTaskHandler> handler = settings.make_handler();
  SLUICE_RETURN_IF_ERROR(CheckHandler(handler.get()));
  if (!handler->fails_job()) {
    return FailedPrecondition(
        "the delivery_guarantee exactly-once takes no failed_task_handler but FailJob");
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
