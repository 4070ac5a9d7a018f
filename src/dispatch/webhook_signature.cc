// SPDX-License-Identifier: Apache-2.0
#include "dispatch/webhook_signature.h"

#include "absl/strings/escaping.h"
#include "base/error_texts.h"
#include "base/hmac.h"
#include "base/sha256.h"
#include "base/sluice_headers.h"

namespace sluice::dispatch {

std::string DefaultWebhookId(std::string_view queue, const core::TaskOrigin& task) {
  constexpr std::size_t kIdBytes = 16;
  const std::string text =
      fmt::format("{}/tasks/{} {}", queue, task.task_id, ToMicros(task.create_time));
  return "msg_" + Sha256Hex(text).substr(0, 2 * kIdBytes);
}

Status SignRequest(const core::StartAttempt& attempt, const SigningSecrets* secrets, Time now,
                   HttpRequestParts* request) {
  HeaderLines& headers = request->headers;
  SLUICE_ASSIGN_OR_RETURN(const auto references,
                          core::ParseSignHeader(headers.Find(kSignHeader).value_or("")));
  const std::string resource = attempt.job.empty() ? attempt.queue.ToString() : attempt.job;
  const std::optional<std::string_view> own_id = headers.Find(kWebhookIdHeader);
  const core::TaskBody& task = *attempt.task.body;
  const std::string id = own_id ? std::string(*own_id)
                                : DefaultWebhookId(resource, task.origin.value_or(core::TaskOrigin{
                                                                 task.task_id, task.create_time}));
  SLUICE_RETURN_IF_ERROR(core::CheckWebhookId(id));
  const std::string timestamp = std::to_string(absl::ToUnixSeconds(now));
  const std::string_view body = HasBody(request->method) ? request->body : "";

  thread_local Hmac hmac;
  std::string signatures;
  for (const core::SecretReference& reference : references) {
    const auto line = secrets == nullptr ? nullptr : secrets->Find(reference.name, resource);
    if (line == nullptr) {
      if (secrets != nullptr)
        request->secret_missing_for = secrets->NoteMissing(reference.name, now);
      return UnknownSecret(reference.name, resource);
    }
    for (const std::string& secret : line->secrets) {
      signatures += signatures.empty() ? "v1," : " v1,";
      signatures += absl::Base64Escape(
          hmac.Of(DeriveSigningKey(secret, reference.label), {id, ".", timestamp, ".", body}));
    }
  }
  headers.Remove(kSignHeader);
  RemoveSignature(&headers);
  request->is_signed = true;
  SLUICE_RETURN_IF_ERROR(headers.Add(kWebhookIdHeader, id));
  SLUICE_RETURN_IF_ERROR(headers.Add(kWebhookTimestampHeader, timestamp));
  return headers.Add(kWebhookSignatureHeader, signatures);
}

void RemoveSignature(HeaderLines* headers) {
  headers->Remove(kWebhookIdHeader);
  headers->Remove(kWebhookTimestampHeader);
  headers->Remove(kWebhookSignatureHeader);
}

}  // namespace sluice::dispatch
