// SPDX-License-Identifier: Apache-2.0
#include "dispatch/push_sender.h"

#include <algorithm>
#include <memory>
#include <string>
#include <utility>

#include "absl/strings/escaping.h"
#include "absl/time/time.h"
#include "base/http_headers.h"
#include "base/json_codec.h"
#include "base/trace_parent.h"
#include "base/value_text.h"
#include "dispatch/delivery_marks.h"
#include "dispatch/url.h"
#include "nlohmann/json.hpp"

namespace sluice::dispatch {
namespace {

using OrderedJson = nlohmann::ordered_json;

constexpr std::int32_t kAcknowledging[] = {102, 200, 201, 202, 204};
constexpr std::string_view kContentType = "Content-Type";

std::string IdOf(const core::StartPush& push) { return fmt::format("{}", push.message.id); }

std::string WrappedBody(const core::StartPush& push) {
  const core::MessageView view = push.message.view();
  const std::string time = PortableTimeText(push.message.batch.publish_time);
  OrderedJson message;
  if (!view.data().empty()) {
    message["data"] = absl::Base64Escape(absl::string_view(view.data().data(), view.data().size()));
  }
  OrderedJson attributes = OrderedJson::object();
  view.ForEachAttribute([&attributes](std::string_view key, std::string_view value) {
    attributes[std::string(key)] = std::string(value);
  });
  if (!attributes.empty()) message["attributes"] = std::move(attributes);
  // Old and new receivers expect different spellings, so both are sent.
  message["messageId"] = message["message_id"] = IdOf(push);
  message["publishTime"] = message["publish_time"] = time;
  if (!view.ordering_key().empty()) message["orderingKey"] = std::string(view.ordering_key());
  OrderedJson body;
  body["message"] = std::move(message);
  body["subscription"] = push.subscription.ToString();
  if (push.message.attempt > 0) body["deliveryAttempt"] = push.message.attempt;
  // Attributes may have bytes that are not UTF-8; they become replacement characters.
  return SerializeJsonLossy(body);
}

// Skips attributes that cannot be headers, and those with the name of a framing or routing header:
// a publisher could otherwise smuggle its own requests to the endpoint.
void AddAttributes(const core::MessageView& view, HeaderLines* headers) {
  view.ForEachAttribute([headers](std::string_view key, std::string_view value) {
    if (IsServiceHeader(key) || headers->Has(key)) return;
    IgnoreError(headers->Add(key, value), "it cannot be a header");
  });
}

Status AddUnwrappedHeaders(const core::StartPush& push, HeaderLines* headers) {
  const core::MessageView view = push.message.view();
  if (const auto type = view.FindAttribute(kContentType)) {
    IgnoreError(headers->Add(kContentType, *type), "it cannot be a header");
  }
  if (!push.target.writes_metadata) return absl::OkStatus();
  SLUICE_RETURN_IF_ERROR(
      headers->Add("x-goog-pubsub-subscription-name", push.subscription.ToString()));
  SLUICE_RETURN_IF_ERROR(headers->Add("x-goog-pubsub-message-id", IdOf(push)));
  SLUICE_RETURN_IF_ERROR(headers->Add("x-goog-pubsub-publish-time",
                                      PortableTimeText(push.message.batch.publish_time)));
  if (!view.ordering_key().empty()) {
    IgnoreError(headers->Add("x-goog-pubsub-ordering-key", view.ordering_key()),
                "a key can be any text");
  }
  AddAttributes(view, headers);
  return absl::OkStatus();
}

/// Propagates the publisher's trace to the endpoint.
void AddTraceParent(const core::MessageView& view, HeaderLines* headers) {
  const std::string_view trace =
      ValidTraceParent(view.FindAttribute(kTraceParentAttribute).value_or(""));
  if (trace.empty() || headers->Has(kTraceParentHeader)) return;
  IgnoreError(headers->Add(kTraceParentHeader, trace), "the header is optional");
}

core::PushOutcome::Kind KindOf(const HttpResult& result) {
  switch (result.kind) {
    case HttpResult::Kind::kResponse:
      return std::find(std::begin(kAcknowledging), std::end(kAcknowledging), result.http_status) !=
                     std::end(kAcknowledging)
                 ? core::PushOutcome::Kind::kAcknowledged
                 : core::PushOutcome::Kind::kRefused;
    case HttpResult::Kind::kTimedOut:
      return core::PushOutcome::Kind::kTimedOut;
    case HttpResult::Kind::kConnectionFailed:
      break;
  }
  return core::PushOutcome::Kind::kConnectionFailed;
}

}  // namespace

class PushSender::Request final : public TokenExchange {
 public:
  Request(core::StartPush push, engine::PushDispatcher::Finished finished)
      : push_(std::move(push)), finished_(std::move(finished)) {}

  [[nodiscard]] const core::StartPush& push() const { return push_; }

  [[nodiscard]] std::string_view url_hint() const override { return push_.target.endpoint; }

  [[nodiscard]] std::string resource() const override { return push_.subscription.ToString(); }

  Status Describe(HttpRequestParts* parts) override {
    SLUICE_ASSIGN_OR_RETURN(parts->url, UrlForRequest(push_.target.endpoint));
    parts->method = core::HttpMethod::kPost;
    parts->deadline = push_.timeout;
    parts->may_redirect = false;
    parts->is_url_a_setting = true;
    SLUICE_RETURN_IF_ERROR(parts->headers.Add("User-Agent", kPushUserAgent));
    if (push_.target.is_unwrapped) {
      parts->body = push_.message.view().data();
      SLUICE_RETURN_IF_ERROR(AddUnwrappedHeaders(push_, &parts->headers));
    } else {
      body_ = WrappedBody(push_);
      parts->body = body_;
      SLUICE_RETURN_IF_ERROR(parts->headers.Add(kContentType, "application/json"));
    }
    AddTraceParent(push_.message.view(), &parts->headers);
    return AddToken(parts);
  }

  void Finished(HttpResult result) override {
    core::PushOutcome outcome;
    outcome.kind = KindOf(result);
    outcome.latency = result.latency;
    outcome.http_status = result.http_status;
    outcome.message = std::move(result.message);
    outcome.response = std::move(result.response);
    outcome.counts = result.repeat_after == absl::ZeroDuration();
    finished_(std::move(outcome));
  }

 private:
  const core::StartPush push_;
  engine::PushDispatcher::Finished finished_;
  std::string body_;
};

PushSender::PushSender(const HttpClient::Options& options, DispatchTokens tokens)
    : tokens_(tokens), client_(options) {}

PushSender::~PushSender() = default;

void PushSender::Start(core::StartPush push, Finished finished) {
  auto request = std::make_unique<Request>(std::move(push), std::move(finished));
  const auto& target = request->push().target;
  if (!target.has_token) return client_.Submit(std::move(request));
  const core::OidcToken token{target.service_account_email, target.audience};
  TokenExchange::SubmitWithToken(std::move(request), token, target.endpoint, tokens_, client_);
}

}  // namespace sluice::dispatch
