// SPDX-License-Identifier: Apache-2.0
#include "core/tasks/commands/signing.h"

#include "base/error_texts.h"
#include "base/sluice_headers.h"
#include "core/error_field.h"
#include "core/tasks/commands/sign_header.h"
#include "core/tasks/flows/queue_options.h"

namespace sluice::core {
namespace {

Status CheckSecrets(const TaskLimits& limits, std::string_view resource,
                    const std::vector<SecretReference>& references) {
  const SecretDirectory* const secrets = limits.signing_secrets;
  for (const SecretReference& each : references) {
    if (secrets == nullptr || !secrets->Has(each.name, resource))
      return UnknownSecret(each.name, resource);
  }
  // The result does not matter, because strict mode signs too.
  static_cast<void>(limits.compatibility.Follow(
      "signature", "Google does not sign requests, and sends Sluice-Sign to the target"));
  return {};
}

Status CheckWebhookIdIn(const std::vector<Header>& headers) {
  const Header* const id = FindHeader(headers, kWebhookIdHeader);
  return id == nullptr ? Status() : CheckWebhookId(id->value);
}

}  // namespace

Status CheckSignValue(const TaskLimits& limits, const QueueName& queue, std::string_view value) {
  SLUICE_ASSIGN_OR_RETURN(const auto references, ParseSignHeader(value));
  return CheckSecrets(limits, queue.ToString(), references);
}

Status CheckTaskSigning(const MachineState& state, QueueRuntime& queue, std::string_view key,
                        const HttpRequest& request) {
  const Header* const own = FindHeader(request.headers, kSignHeader);
  const Header* const of_queue = FindHeader(queue.queue.config.targets.http().headers, kSignHeader);
  if (own == nullptr && of_queue == nullptr) return {};
  Status status =
      own == nullptr ? Status() : CheckSignValue(state.limits, queue.queue.name, own->value);
  if (absl::IsFailedPrecondition(status)) {
    const Flow* const flow = queue.flows.FindByKey(key);
    if (of_queue != nullptr && !request.app_engine) {
      status = CheckSignValue(state.limits, queue.queue.name, of_queue->value);
    } else if (flow != nullptr && !flow->settings().sign.empty()) {
      status = CheckSignValue(state.limits, queue.queue.name, flow->settings().sign);
    }
  }
  SLUICE_RETURN_IF_ERROR(status);
  return CheckWebhookIdIn(request.headers);
}

Status CheckJobSigning(const TaskLimits& limits, std::string_view job, const HttpRequest& request) {
  const Header* const header = FindHeader(request.headers, kSignHeader);
  if (header == nullptr) return {};
  SLUICE_ASSIGN_OR_RETURN(const auto references, ParseSignHeader(header->value));
  SLUICE_RETURN_IF_ERROR(CheckSecrets(limits, job, references));
  return CheckWebhookIdIn(request.headers);
}

Status CheckQueueSigning(const TaskLimits& limits, const Queue& queue, const QueueTargets& before) {
  const std::vector<Header>& overrides = queue.config.targets.http().headers;
  const Header* const header = FindHeader(overrides, kSignHeader);
  if (header == nullptr || overrides == before.http().headers) return {};
  SLUICE_RETURN_IF_ERROR(WithField(CheckSignValue(limits, queue.name, header->value),
                                   FieldOfQueueOption(kSignHeader)));
  return CheckWebhookIdIn(overrides);
}

}  // namespace sluice::core
